import { expect, it } from 'vitest';
import { run } from '../../../src/cli/program.js';
import { FakeTerminal } from '../../cli/fake-terminal.js';

const nowhere = '127.0.0.1:1';

it.each([
  ['', 'specify a source'],
  ['a.jsonl --keep-extra', '--keep-extra is only for'],
  [`a.jsonl --from-etcd ${nowhere}`, 'either a file or --from-etcd'],
  ['--from-nacos a.zip --namespace prod --keep-extra', '--keep-extra is only for'],
  ['--from-apollo a.zip --namespace prod', '--namespace is only for --from-nacos'],
  ['--from-apollo a.zip --etcd-user root', '--etcd-user is only for --from-etcd'],
  ['--from-apollo a.zip --no-users', '--no-users is only for --from-etcd'],
  [`--from-etcd ${nowhere} --comment why`, '--comment is only for a file'],
  ['--from-consul-export kv.json --follow', '--follow is only for --from-etcd and --from-consul'],
  [`--from-consul ${nowhere} --no-secret`, '--no-secret is only for'],
  [`--from-consul ${nowhere} --consul-key package.json`, 'needs both --consul-cert and --consul-key'],
  [`--from-etcd ${nowhere} --etcd-key package.json`, 'needs both --etcd-cert and --etcd-key'],
])('rejects import %s', async (line, message) => {
  const terminal = new FakeTerminal();
  const code = await run(['import', '--endpoints', nowhere, ...line.split(' ').filter(Boolean)], terminal);
  expect(terminal.errors.join('\n')).toContain(message);
  expect(code).toBe(2);
});
