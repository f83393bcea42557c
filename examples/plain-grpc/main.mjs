/** Usage: node main.mjs [ID] [PORT]. Registers an instance of demo/greeter, and watches that service and a document. */
import { readFileSync } from 'node:fs';
import { Cluster } from './cluster.mjs';
import { stayRegistered } from './register.mjs';
import { watchDocument, watchService } from './watch.mjs';

const { QUORATE_ENDPOINTS, QUORATE_TOKEN, QUORATE_CACERT } = process.env;
const [id = 'g1', port = '8080'] = process.argv.slice(2);
if (id.startsWith('-') || !/^\d+$/.test(port)) fail(new Error('usage: node main.mjs [ID] [PORT]'));
const endpoints = (QUORATE_ENDPOINTS || '127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103').split(',');
for (const endpoint of endpoints)
  if (!/^[^\s/]+:\d+$/.test(endpoint)) fail(new Error(`QUORATE_ENDPOINTS: expected host:port, got "${endpoint}"`));

const cluster = new Cluster({
  endpoints,
  token: QUORATE_TOKEN,
  ca: QUORATE_CACERT && readFileSync(QUORATE_CACERT),
});
const greeter = { namespace: 'demo', service: 'greeter' };

const stopping = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => {
    stopping.abort();
    setTimeout(() => fail(new Error('could not deregister; the lease will expire instead')), 10_000);
  });

// The watches end only if they fail.
Promise.race([
  stayRegistered(cluster, { ...greeter, id, address: '127.0.0.1', port: Number(port) }, stopping.signal),
  watchService(cluster, greeter, (instances) => {
    console.log(`instances: ${instances.map((each) => `${each.address}:${each.port}`).join(' ') || 'none'}`);
  }),
  watchDocument(cluster, { namespace: 'demo', key: 'greeting' }, (document) => {
    console.log(`greeting: ${document?.value ?? 'none'}`);
  }),
]).then(() => process.exit(0), fail);

function fail(error) {
  console.error(`error: ${error.message}`);
  process.exit(1);
}
