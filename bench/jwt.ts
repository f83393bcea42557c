/** Compares a member's CPU time per request with a cached JWT and with a token. */

import { randomBytes } from 'node:crypto';
import { Agent, get } from 'node:http';
import { parseArgs } from 'node:util';
import { tokenHash } from '../src/base/auth/token-secret.js';
import { connect } from '../src/client/index.js';
import { table } from '../src/terminal/output/table.js';
import { authService } from '../src/wire/proto/gen/quorate.js';
import { ApiClient } from '../test/server/api-client.js';
import { TestCluster } from '../test/support/cluster.js';
import { audience, SigningKey } from '../test/support/issuer.js';
import { median } from '../test/support/median.js';
import { usage } from './usage.js';

const { values } = parseArgs({
  options: { rounds: { type: 'string', default: '9' }, requests: { type: 'string', default: '5000' } },
});
const [rounds, requests] = [Number(values.rounds), Number(values.requests)];
const concurrency = 50;
const document = { namespace: 'prod', key: 'a' };

interface Load {
  send(): Promise<unknown>;
  close(): unknown;
}

const protocols: Record<string, (endpoint: string, token: string) => Load> = {
  gRPC(endpoint, token) {
    const client = connect({ endpoints: [endpoint], token });
    return { send: () => client.config.get(document), close: () => client.close() };
  },
  HTTP(endpoint, token) {
    const options = { agent: new Agent({ keepAlive: true }), headers: { authorization: `Bearer ${token}` } };
    const send = () =>
      new Promise((resolve, reject) => {
        get(`http://${endpoint}/api/v1/documents/prod/a`, options, (response) => {
          if (response.statusCode !== 200) reject(new Error(`HTTP ${response.statusCode}`));
          response.resume().on('end', resolve);
        }).on('error', reject);
      });
    return { send, close: () => options.agent.destroy() };
  },
};

/** The JWT has the size of a pod's. A token of that size shows what the longer header costs by itself. */
async function credentialsOf(cluster: TestCluster): Promise<Record<string, string>> {
  const { auth, issuers, config } = cluster.client();
  const key = new SigningKey('bench', 'RS256');
  const iss = 'https://issuer.test';
  await config.put(document, 'value');
  await auth.addRole('api', ['config read prod/*']);
  await auth.addUser('api', { roles: ['api'] });
  await issuers.create('k8s', iss, { audience, jwks: JSON.stringify({ keys: [key.jwk] }) });
  await auth.createRule('pods', { issuer: 'k8s', claims: { sub: 'api' } }, { user: 'api' });
  const jwt = key.sign({ iss, sub: 'api', exp: Math.floor(Date.now() / 1_000) + 3_600, pod: 'x'.repeat(330) });
  const long = randomBytes(jwt.length).toString('base64url').slice(0, jwt.length);
  const raw = new ApiClient(Number(cluster.member('n1').client.split(':')[1]));
  await raw.call(authService.change, { addToken: { user: 'api', name: 'long', sha256: tokenHash(long) } });
  raw.close();
  const { secret: token } = await auth.createToken('usual', { user: 'api' });
  const credentials = { token, JWT: jwt, "token of the JWT's size": long };
  await auth.enable('root', 'a long password');
  return credentials;
}

async function microsecondsPerRequest(pid: number, load: Load): Promise<number> {
  const before = await usage(pid);
  const worker = async () => {
    for (let sent = 0; sent < requests / concurrency; sent++) await load.send();
  };
  await Promise.all(Array.from({ length: concurrency }, worker));
  return (1e6 * ((await usage(pid)).cpuSeconds - before.cpuSeconds)) / requests;
}

const cluster = await TestCluster.start({ members: 1 });
try {
  const credentials = Object.entries(await credentialsOf(cluster));
  const rows: string[][] = [];
  for (const [protocol, open] of Object.entries(protocols)) {
    const loads = credentials.map(([name, token]) => ({
      name,
      load: open(cluster.member('n1').client, token),
      samples: [] as number[],
    }));
    // The first two rounds warm up. The order alternates, so that a drift affects all credentials alike.
    for (let round = -2; round < rounds; round++)
      for (const { load, samples } of round % 2 === 0 ? loads : loads.toReversed()) {
        const cost = await microsecondsPerRequest(cluster.pid('n1'), load);
        if (round >= 0) samples.push(cost);
      }
    for (const { name, load, samples } of loads) {
      const figures = [median(samples), Math.min(...samples), Math.max(...samples)];
      rows.push([protocol, name, ...figures.map((each) => each.toFixed(1))]);
      await load.close();
    }
  }
  console.log(table(['PROTOCOL', 'CREDENTIAL', 'CPU µs PER GET', 'MIN', 'MAX'], rows));
} finally {
  await cluster.stop();
}
