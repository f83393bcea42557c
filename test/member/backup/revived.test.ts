import { expect, test } from 'vitest';
import { KNOWN_LEVEL } from '../../../src/base/levels.js';
import { revivedLines } from '../../../src/cli/commands/backup/revived-text.js';
import { lockRoot, sessionRoot } from '../../../src/core/model/consul-keys.js';
import { RevivedSurvey } from '../../../src/member/backup/revived.js';
import { at, bytes, key, leaseId, publish } from '../../core/machine/builders.js';
import { Driver } from '../../core/machine/driver.js';
import { begin, changes, move } from '../../core/machine/release-builders.js';

test('lists the locks that are held, each once', () => {
  const survey = new RevivedSurvey();
  const add = (name: string, lease: string, deleted = false) => {
    const revisions = { createRevision: at(1), modRevision: at(1), sub: 0, version: 1 };
    survey.add({
      kind: 'version',
      version: { key: key(name), value: bytes(''), lease: leaseId(lease), deleted, ...revisions },
    });
  };
  add('plain', '');
  add('jobs/a1', 'a1');
  add('jobs/b2', 'b2');
  add('/latch/_c_1-latch-0000000004', 'c3');
  add('service/leader', 'd4');
  add(`${lockRoot}service/leader`, 'd4');
  add(`${sessionRoot}id`, 'd4');
  add('/patroni/leader', 'e5');
  add('released/f6', 'f6');
  add('released/f6', '', true);
  expect(revivedLines(survey.result)).toEqual([
    expect.stringContaining('it brings back 4 locks'),
    '  ZooKeeper lock or election /latch',
    '  key with a lease /patroni/leader',
    '  etcd lock or election jobs',
    '  Consul lock service/leader',
  ]);
});

/** `apply` passes a command's changes to the survey, and returns its revision. */
function surveyedMachine() {
  const [driver, survey] = [new Driver(), new RevivedSurvey()];
  driver.level = KNOWN_LEVEL;
  const apply = (command: Parameters<Driver['ok']>[0]): number => {
    driver.ok(command, 'configPublish');
    for (const { current } of driver.last?.changes.flatMap(({ changes }) => changes) ?? [])
      survey.add({ kind: 'version', version: current });
    return driver.machine.revision;
  };
  return { survey, apply };
}

test('lists the changes that are scheduled', () => {
  const { survey, apply } = surveyedMachine();
  const propose = (name: string, atMs: number, untilMs = 0) => {
    const terms = { atMs, untilMs, approvals: 0, override: '' };
    return apply({ ...publish(changes({ [name]: 'x' })), kind: 'propose', terms, replaces: 0 });
  };
  const id = propose('scheduled', Date.UTC(2027, 0, 1));
  propose('temporary', 0, 5);
  apply({ kind: 'proposalMove', move: 'withdraw', id: propose('withdrawn', 5), names: [], author: '', reason: '' });
  expect(revivedLines(survey.result)).toEqual([
    expect.stringContaining('it holds 1 scheduled change'),
    expect.stringMatching(`proposal ${id} in prod.*, due 2027-01-01.*: scheduled$`),
  ]);
});

test('lists the releases that are open', () => {
  const { survey, apply } = surveyedMachine();
  const id = apply(begin({ open: 'x' }));
  apply(move(apply(begin({ aborted: 'x' })), 'BACK'));
  expect(revivedLines(survey.result)).toEqual([
    expect.stringContaining('it pauses 1 open release'),
    `  release ${id} in prod: open`,
  ]);
});
