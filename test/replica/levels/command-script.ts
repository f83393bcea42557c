/** The steps of a log with every command. The scenario has no webhook reports, and few requests that are denied. */
import { assert, present } from '../../../src/base/assert.js';
import { ANONYMOUS, MEMBER, type Principal } from '../../../src/base/ids.js';
import { seededRandom } from '../../../src/base/random.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import type { AuthChange } from '../../../src/core/machine/commands/change-auth.js';
import type { WebhookReport } from '../../../src/core/machine/commands/webhook-report.js';
import { parseGrant } from '../../../src/core/model/grant-text.js';
import {
  bulk,
  compare,
  del,
  document,
  grant,
  keepAlive,
  leaseId,
  publish,
  put,
  range,
  revoke,
  txn,
} from '../../core/machine/builders.js';
import { generators } from '../../core/machine/twin/random-log.js';
import { Scene } from '../../core/machine/twin/scene.js';
import { createWebhook } from '../../core/machine/webhook-builders.js';
import type { Recorder } from './scripts.js';

/** Each has a request ID, so that its result is stored too. */
export function everyCommand(driver: Recorder): void {
  const scene = new Scene(seededRandom(driver.level));
  scene.machine = driver.machine;
  for (let round = 0; round < 6; round++)
    for (const [kind, generator] of Object.entries(generators)) {
      driver.clock += 100;
      scene.nowMs = driver.wallMs;
      const requestId = kind === 'bulk' || kind === 'znodeWrite' ? '' : `${kind} ${round}`;
      driver.requests([{ command: generator.draw(scene), requestId, principal: MEMBER }]);
    }
}

export function webhookReports(driver: Recorder): void {
  const report = (given: WebhookReport) => {
    driver.clock += 100;
    driver.runAs(MEMBER, { kind: 'webhookReport', ...given });
  };
  const hook = () => present(driver.machine.webhooks.get('reported'), 'the webhook exists');
  const backlog = () => driver.machine.webhooks.backlogOf(hook());
  driver.runAs(MEMBER, createWebhook('reported'));
  for (const value of ['1', '2', '3']) driver.runAs(MEMBER, publish([document('hooks/a', value)]));
  const { id, version } = hook();
  const { sequence } = present(backlog().head, 'an event waits');
  const failed = { report: 'failed', id, version, error: 'timeout', isGone: false } as const;
  // The later ones are for earlier settings, and for a webhook that was deleted.
  for (const other of [{}, {}, { version: version - 1 }, { id: id + 1 }]) report({ ...failed, ...other });
  assert(backlog().progress.failedAttempts === 2, 'two attempts count');
  // A second leader repeats the report.
  for (let times = 0; times < 2; times++) report({ report: 'delivered', id, version, sequence });
  const alarm = (kind: string) => ({ kind, member: 'n1', message: 'full', sinceMs: driver.wallMs });
  report({ report: 'alarms', raised: [alarm('nospace'), alarm('disk')], cleared: [] });
  report({ report: 'alarms', raised: [alarm('disk')], cleared: ['nospace/n1', 'unknown/n2'] });
  report({ ...failed, error: 'HTTP 410', isGone: true });
  assert(hook().paused, 'a receiver that is gone pauses its webhook');
  driver.run({ kind: 'webhookReport', ...failed }, 'not by a member');
}

/** Every caller tries every operation. Each that is allowed changes the state, or stores its result. */
export function keyPermissions(driver: Recorder): void {
  const change = (change: AuthChange) => driver.runAs(MEMBER, { kind: 'changeAuth', change });
  const addUser = (user: string, ...grants: string[]): Principal => {
    change({ action: 'addRole', role: user, grants: grants.map(parseGrant) });
    change({ action: 'addUser', user, roles: [user] });
    return present(driver.machine.auth.users.get(user), 'the user exists').id;
  };
  change({ action: 'enable', signingKey: 'key', admin: { user: 'root', passwordHash: 'hash' } });
  const callers = [
    ANONYMOUS,
    addUser('reader', 'key read in/*'),
    addUser('writer', 'key write in/*'),
    addUser('both', 'key readwrite in/*'),
    addUser('joined', 'key read in/*', 'key write in/a'),
    addUser('everywhere', 'key readwrite *'),
  ];
  const exists = (name: string, end?: string) => compare(name, 'greater', { kind: 'version', value: 0 }, end);
  const lease = leaseId('1');
  const operationsOf = (caller: Principal): Command[] => [
    ...['in/a', 'in/b', 'out'].map((name) => put(name, 'new')),
    put('in/a', 'new', { prevKv: true }),
    put('in/a', 'new', { lease }),
    keepAlive(lease),
    txn([exists('in/a')], [put('in/a', 'then')], [put('in/a', 'else')]),
    txn([exists('out')], [put('in/a', 'then')]),
    txn([], [put('in/a', 'then')], [put('out', 'else')]),
    txn([], [txn([], [put('out', 'nested')])]),
    txn([], [range('in/', 'in0')]),
    // Only an administrator sees the reserved keys in this range.
    txn([exists('/', '0')], [range('/', '0', { countOnly: true })], [range('/', '0', { keysOnly: true })]),
    bulk(`stream ${caller}`, 1, [put('in/a', 'bulk'), put('out', 'bulk'), del('in/c')]),
    del('in/a', undefined, true),
    del('in/b'),
    del('in/', 'in0'),
    del('in/', 'p'),
    revoke(lease),
  ];
  for (const caller of callers) {
    const setUp = [grant(lease, 60_000), ...['in/a', 'in/b', 'in/c', 'in/d', 'out'].map((name) => put(name, 'old'))];
    driver.requests(
      [...setUp, put('leased', '', { lease })].map((command) => ({ command, requestId: '', principal: MEMBER })),
    );
    driver.clock += 100;
    const requestIdOf = ({ kind }: Command, at: number) => (kind === 'bulk' ? '' : `${caller} ${at}`);
    driver.requests(
      operationsOf(caller).map((command, at) => ({ command, requestId: requestIdOf(command, at), principal: caller })),
    );
  }
  change({ action: 'disable' });
}
