import { connect } from 'quorate';
import { useClient } from 'quorate/grpc';
import { dial } from './channel.js';
import { consume, endpoints, settings } from './consume.js';

useClient(connect({ endpoints, token: settings.token }));
consume((service) => dial(`quorate:///${service}?namespace=${settings.namespace}&zone=a`));
