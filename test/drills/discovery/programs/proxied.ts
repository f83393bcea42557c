/** Leaves discovery to another program. Envoy selects the service by host name, and the Spring application by path. */
import { httpGet } from '../../../support/http-get.js';
import { consume, settings } from './consume.js';

const { proxy, namespace } = settings;

consume((service) => () => httpGet(`http://${proxy}/call/${service}`, { host: `${service}.${namespace}` }));
