/** Starts three hosts' members without a service manager, in both ways of docs/operations/security.md. */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { root } from '../docs/page.js';
import { RunningCommand } from '../support/command.js';
import { Hosts } from '../support/hosts.js';
import { until } from '../support/until.js';
import { Desk } from './desk.js';
import { Members } from './members.js';
import { hosts, programs, securityPage } from './site.js';
import { Stranger } from './stranger.js';

const all = hosts(1, 2, 3);
const [setup = '', status = ''] = securityPage.blocks('sh', 'Set up TLS with join files');
let machines: Hosts;
let desk: Desk;
let stranger: Stranger;

beforeEach(() => {
  machines = Hosts.make(all);
  machines.enter(programs);
  desk = new Desk();
  stranger = new Stranger(() => all);
});
afterEach(async () => {
  await stranger.stop();
  await machines.remove();
  desk.remove();
});

/** Runs a member in a directory that has only these files of the workstation. */
function start(n: number, files: readonly string[], line: readonly string[]): RunningCommand {
  const cwd = desk.file(`host${n}`);
  mkdirSync(cwd);
  for (const file of files) cpSync(desk.file(file), path.join(cwd, file));
  const command = [process.execPath, path.join(root, 'dist/cli/main.js'), ...line];
  return new RunningCommand(machines.start(`10.0.0.${n}`, command, { cwd }));
}

async function expectClosedCluster(): Promise<void> {
  await stranger.expectDenied();
  const members = new Members(desk.ca, desk.rootPassword);
  await members.settled(all).finally(() => members.close());
  expect(await desk.type(status)).toContain('leader');
}

test('with join files, the cluster is closed from the start', async () => {
  await desk.type(setup.replace(/^quorate member .*/gm, ''));
  for (const [, line = '', file = '', n] of setup.matchAll(/^quorate (member --join-file (n(\d)\.join))$/gm)) {
    const member = start(Number(n), [file], line.split(' '));
    await until(`n${n} is up`, () => `${member.output}${member.errors}`.includes('member is up'), 60_000);
  }
  await expectClosedCluster();
});

test('with a cluster.yml, the cluster is closed from the start', async () => {
  writeFileSync(desk.file('cluster.yml'), securityPage.blocks('yaml', 'TLS settings').join(''));
  await desk.type('quorate certs ca --cluster shop; for n in 1 2 3; do quorate certs member n$n 10.0.0.$n; done');
  for (const n of [1, 2, 3]) {
    const certs = ['ca.crt', 'root.hash', `n${n}.crt`, `n${n}.key`].map((name) => `certs/${name}`);
    start(n, ['cluster.yml', ...certs], ['member', '--name', `n${n}`]);
  }
  await expectClosedCluster();
});
