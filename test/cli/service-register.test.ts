import { expect, it, onTestFinished } from 'vitest';
import { configService, registryService } from '../../src/wire/proto/gen/quorate.js';
import { FakeCluster } from '../client/fake-server.js';
import { until } from '../support/until.js';
import { FakeTerminal } from './fake-terminal.js';
import { runCli } from './run-cli.js';

it('does not claim a deregistration that has failed', async () => {
  const cluster = await FakeCluster.start(1);
  onTestFinished(() => cluster.stop());
  const member = cluster.member(0);
  member.onUnary(configService.list, (_request, call) => call.reject('PERMISSION_DENIED'));
  member.onUnary(registryService.register, (_request, call) => call.respond({ lease: 'aa', ttlMs: 10_000 }));
  member.onUnary(registryService.deregister, (_request, call) => call.reject('PERMISSION_DENIED'));
  const terminal = new FakeTerminal();
  const ended = runCli('service register prod/web 127.0.0.1:1 --id a --yes', { endpoints: member.address, terminal });
  await until('it is registered', () => terminal.output.includes('registered until Ctrl-C'));
  terminal.press();
  const { output, errors } = await ended;
  expect(output).not.toContain('deregistered');
  expect(errors).toContain('prod/web/a: deregistration failed');
});
