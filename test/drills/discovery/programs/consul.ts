/** Follows the passing instances with a blocking query. */
import { once } from 'node:events';
import Consul from 'consul';
import { consume, endpoints, roundRobin, settings } from './consume.js';

const { hostname, port } = new URL(`http://${endpoints.at(-1)}`);
const consul = new Consul({ host: hostname, port: Number(port), defaults: { token: settings.token } });

consume(async (service) => {
  let addresses: string[] = [];
  const watch = consul.watch({ method: consul.health.service, options: { service, passing: 'true' } });
  watch.on('change', (entries: { Service: { Address: string; Port: number } }[]) => {
    addresses = entries.map(({ Service }) => `${Service.Address}:${Service.Port}`);
  });
  await once(watch.on('error', console.error), 'change');
  return roundRobin(() => addresses);
});
