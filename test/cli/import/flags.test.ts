import { expect, it } from 'vitest';
import { run } from '../../../src/cli/program.js';
import { FakeTerminal } from '../fake-terminal.js';

const nowhere = '127.0.0.1:1';

it.each([
  ['', 'name a source'],
  ['a.jsonl --keep-extra', '--keep-extra is only for'],
  ['a.jsonl --etcd-user root', '--etcd-user is only for --from-etcd'],
  [`a.jsonl --from-etcd ${nowhere}`, 'either a file or --from-etcd'],
  ['--from-nacos a.zip --namespace prod --keep-extra', '--keep-extra is only for'],
  ['--from-apollo a.zip --namespace prod', '--namespace is only for --from-nacos'],
  ['--from-consul-export kv.json --follow', '--follow is only for --from-etcd and --from-consul'],
  ['--from-consul-export kv.json --author ann', '--author is only for'],
  [`--from-consul ${nowhere} --etcd-cacert ca.pem`, '--etcd-cacert is only for'],
  [`--from-consul ${nowhere} --no-secret`, '--no-secret is only for'],
  [`--from-consul ${nowhere} --consul-key package.json`, 'needs both --consul-cert and --consul-key'],
  [`--from-etcd ${nowhere} --comment why`, '--comment is only for'],
  [`--from-etcd ${nowhere} --etcd-key package.json`, 'needs both --etcd-cert and --etcd-key'],
  [`--from-zookeeper ${nowhere} --no-users`, '--no-users is only for'],
])('rejects import %s', async (line, message) => {
  const terminal = new FakeTerminal();
  const code = await run(['import', '--endpoints', nowhere, ...line.split(' ').filter(Boolean)], terminal);
  expect(terminal.errors.join('\n')).toContain(message);
  expect(code).toBe(2);
});
