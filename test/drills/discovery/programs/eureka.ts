/** Fetches the registry at the client's default interval. */
import { promisify } from 'node:util';
import { Eureka, type EurekaClient } from 'eureka-js-client';
import { consume, endpoints, roundRobin, settings } from './consume.js';

const login = `${settings.user}:${encodeURIComponent(settings.password)}`;
const serviceUrls = { default: endpoints.map((endpoint) => `http://${login}@${endpoint}/eureka/v2/apps/`) };
const eureka = { serviceUrls, registerWithEureka: false, fetchMetadata: false };

consume(async (service) => {
  // The types demand an instance even from a client that does not register.
  const client = new Eureka({ eureka, instance: {} as EurekaClient.EurekaInstanceConfig });
  await promisify<void>((done) => client.start(done))();
  return roundRobin(() =>
    client.getInstancesByAppId(service).map(({ ipAddr, port }) => `${ipAddr}:${(port as { $: number }).$}`),
  );
});
