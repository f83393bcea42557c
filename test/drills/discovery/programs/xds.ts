import { register } from '@grpc/grpc-js-xds';
import { dial } from './channel.js';
import { consume, settings } from './consume.js';

register();
consume((service) => dial(`xds:///${service}.${settings.namespace}`));
