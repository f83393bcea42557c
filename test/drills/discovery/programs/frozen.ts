/** The control: reads the list once, and never again. */
import { connect } from 'quorate';
import { consume, endpoints, roundRobin, settings } from './consume.js';

const { registry } = connect({ endpoints, token: settings.token });

consume(async (service) => {
  const instances = await registry.listInstances(settings.namespace, service);
  return roundRobin(() => instances.map(({ address, port }) => `${address}:${port}`));
});
