/** Watches the children of a service's znode, in the manner of Curator's service cache. */
import { Client } from '../../../protocols/zookeeper/client.js';
import { consume, endpoints, roundRobin, settings } from './consume.js';

consume(async (service) => {
  const client = await Client.open(endpoints.at(-1) ?? '');
  client.wire.keepAlive(client.terms.timeoutMs);
  await client.must('auth', '', { scheme: 'token', data: settings.token });
  const parent = `/services/${service}`;

  async function read(): Promise<string[]> {
    const { names = [] } = await client.request('getChildren', parent, { watch: true });
    if (names.length === 0) await client.request('exists', parent, { watch: true });
    const nodes = await Promise.all(names.map((name) => client.request('getData', `${parent}/${name}`)));
    return nodes
      .flatMap(({ data }) => (data ? [JSON.parse(data)] : []))
      .map(({ address, port }) => `${address}:${port}`);
  }

  let addresses = read();
  client.wire.onEvent = () => {
    addresses = read();
  };
  return roundRobin(() => addresses);
});
