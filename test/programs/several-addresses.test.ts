/** A connection to a host name with several addresses fails with an AggregateError, whose own message is empty. */
import dns, { type LookupAddress } from 'node:dns';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { KubernetesApi } from '../../src/programs/kubernetes/api.js';
import { runCli } from '../cli/run-cli.js';
import { freePort } from '../support/ports.js';

const addresses = ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 }));
const causes = /connect E\w+ 127\.0\.0\.1:\d+, connect E\w+ 127\.0\.0\.2:\d+/;

let address = '';

beforeEach(async () => {
  address = `localhost:${await freePort()}`;
  const lookup = (_host: string, _options: object, done: (error: null, all: LookupAddress[]) => void) =>
    setImmediate(done, null, addresses);
  vi.spyOn(dns, 'lookup').mockImplementation(lookup as unknown as typeof dns.lookup);
});
afterEach(() => vi.restoreAllMocks());

test.each(['consul', 'zookeeper'])('an import from %s names the cause for each address', async (source) => {
  // The import retries until its timeout has passed.
  let now = Date.now();
  vi.spyOn(Date, 'now').mockImplementation(() => (now += 60_000));
  const { errors } = await runCli(`import --from-${source} ${address}`, { endpoints: address });
  expect(errors).toMatch(causes);
});

test('a request to Kubernetes names the cause for each address', async () => {
  const api = new KubernetesApi({ url: `http://${address}` });
  await expect(api.create('/events', {}, new AbortController().signal)).rejects.toThrow(causes);
});
