import { onTestFinished } from 'vitest';
import { silentLog } from '../../../src/base/log.js';
import { connectWith } from '../../../src/client/client.js';
import type { PortTls } from '../../../src/net/tls/port-security.js';
import { registryService, type ServiceSettingsIn } from '../../../src/wire/proto/gen/quorate.js';
import { startApi } from '../../server/api-client.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { freePort } from '../../support/ports.js';
import { register } from '../../support/registered.js';
import { AdsClient, type AdsOptions } from './ads-client.js';

/** Starts an API server with an xDS port that stops after the test. */
export async function startMember(tls?: PortTls) {
  const replica = new FakeReplica();
  replica.advance(0);
  const address = `127.0.0.1:${await freePort()}`;
  const warnings: string[] = [];
  const log = {
    ...silentLog,
    warn: (fields: object, text: string) => warnings.push(`${text} ${JSON.stringify(fields)}`),
  };
  const api = await startApi(log, { xds: { address, bound: address, advertised: undefined, tls } }, replica);
  const endpoint = `127.0.0.1:${api.server.port}`;
  const native = connectWith({ endpoints: [endpoint], anonymous: true }, { membersMs: Number.POSITIVE_INFINITY });
  onTestFinished(async () => {
    await native.close();
    await api.stop();
  });
  const connect = (options?: AdsOptions): AdsClient => {
    const client = new AdsClient(address, options);
    onTestFinished(() => client.close());
    return client;
  };
  return {
    replica,
    address,
    endpoint,
    native,
    warnings,
    connect,
    stop: () => api.server.stop(60_000),
    /** Registers an instance of prod/web at 10.0.0.N:80, with N as its ID. */
    add: (n: number, more: Parameters<typeof register>[1] = {}) =>
      register(replica, { service: 'web', id: String(n), address: `10.0.0.${n}`, port: 80, ...more }),
    configure: (settings: ServiceSettingsIn) =>
      api.client.call(registryService.putService, { settings: { namespace: 'prod', name: 'web', ...settings } }),
    metric: async (series: string) => {
      const page = await (await fetch(`http://${endpoint}/metrics`)).text();
      return Number(
        page
          .split('\n')
          .find((line) => line.startsWith(`${series} `))
          ?.slice(series.length),
      );
    },
  };
}
