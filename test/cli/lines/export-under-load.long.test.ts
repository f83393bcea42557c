/** Changes the cluster after an export has chosen its revision, and before it reads the documents. */
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { connect, type QuorateClient } from '../../../src/client/index.js';
import { EtcdServer } from '../../../src/programs/import/etcd-server.js';
import { TestCluster } from '../../support/cluster.js';
import { runCli } from '../run-cli.js';

const keptVersions = 3;
const tokens = { admin: '', 'config read *': '' };
let cluster: TestCluster;
let admin: QuorateClient;
let count = 0;

beforeAll(async () => {
  cluster = await TestCluster.start({ members: 1, limits: { keptVersions } });
  const root = { user: 'root', password: 'password of root' };
  await cluster.client().auth.enable(root.user, root.password);
  admin = connect({ endpoints: cluster.endpoints, ...root });
  for (const grant of ['admin', 'config read *'] as const)
    tokens[grant] = (await admin.auth.createToken(`t${count++}`, { grants: [grant] })).secret;
});
afterEach(() => void vi.restoreAllMocks());
afterAll(async () => {
  await admin?.close();
  await cluster?.stop();
});

type Change = (namespace: string, version: number) => Promise<unknown>;

/** Exports a new namespace. The nested document hides the last history record of `app` from a raw read. */
async function exportDuring(token: string, change: Change) {
  const namespace = `n${count++}`;
  const { version } = await admin.config.put(`${namespace}/app`, 'a: 1', { contentType: 'application/yaml' });
  await admin.config.put(`${namespace}/app/nested`, 'b', { contentType: 'text/x-nested' });
  const { call } = EtcdServer.prototype;
  vi.spyOn(EtcdServer.prototype, 'call').mockImplementationOnce(async function (this: EtcdServer, ...request) {
    const response = await call.apply(this, request);
    await change(namespace, version);
    return response;
  });
  const result = await runCli(`export --documents ${namespace}/`, { endpoints: cluster.endpoints, token });
  return { ...result, output: result.output.replaceAll(`${namespace}/`, '') };
}

const complete = {
  code: 0,
  output: `{"document":"app","value":"a: 1","contentType":"application/yaml"}
{"document":"app/nested","value":"b","contentType":"text/x-nested"}
`,
};

const overwrite = (times: number) => async (namespace: string) => {
  for (let at = 0; at < times; at++) await admin.config.put(`${namespace}/app`, `${at}`, { contentType: 'text/plain' });
};

const changes: Readonly<Record<string, Change>> = {
  'its whole history is overwritten': overwrite(keptVersions + 1),
  'it is deleted': (namespace) => admin.config.delete(`${namespace}/app`),
  async 'it is purged'(namespace) {
    await admin.config.delete(`${namespace}/app`);
    await admin.config.purge(namespace);
  },
  async 'its version is redacted'(namespace, version) {
    await overwrite(1)(namespace);
    await admin.config.redact(`${namespace}/app`, version);
  },
  'its namespace is removed': (namespace) => admin.config.removeNamespace(namespace),
};

describe.each(['admin', 'config read *'] as const)('with the permission "%s"', (grant) => {
  test.each(Object.entries(changes))('a document is exported as it was, although %s', async (_, change) => {
    expect(await exportDuring(tokens[grant], change)).toMatchObject(complete);
  });

  test('a document is exported after a release has been promoted', async () => {
    const name = `n${count++}/flag`;
    await admin.config.put(name, '1', { contentType: 'text/plain' });
    const steps = [{ count: 1, forMs: 600_000 }];
    const release = await admin.config.release(name, '2', { contentType: 'text/x-new', steps });
    const exported = async () => {
      const { output } = await runCli(`export --documents ${name}`, {
        endpoints: cluster.endpoints,
        token: tokens[grant],
      });
      return JSON.parse(output);
    };
    expect(await exported()).toMatchObject({ value: '1', contentType: 'text/plain' });
    await admin.config.releases.promote(release);
    expect(await exported()).toMatchObject({ value: '2', contentType: 'text/x-new' });
  });

  test('an export whose revision is compacted fails, and reports that it is incomplete', async () => {
    const compact = (namespace: string) => overwrite(1)(namespace).then(() => admin.cluster.compact(0));
    const { code, errors } = await exportDuring(tokens[grant], compact);
    expect(errors).toMatch(/revision \d+ was compacted during the export, so the output is incomplete/);
    expect(code).toBe(1);
  });
});
