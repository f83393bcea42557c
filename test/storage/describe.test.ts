import { expect, test } from 'vitest';
import { SIGNING_KEY_RECORD } from '../../src/core/machine/auth/table.js';
import { CHANGE_LOG_RECORDS } from '../../src/core/machine/changes/change-log.js';
import { ERA_RECORD } from '../../src/core/model/era.js';
import { WEBHOOK_RECORDS } from '../../src/core/model/webhook.js';
import { describeKey, generationKey, keys, logKey, Prefix, stateKey, versionKey } from '../../src/storage/schema.js';

const machineKey = (suffix: string) => Buffer.concat([generationKey(Prefix.machine, 1), Buffer.from(suffix)]);

test.each([
  [`${CHANGE_LOG_RECORDS}entry/12`, 'the timeline record "change/entry/12"'],
  [ERA_RECORD, 'the era record'],
  [SIGNING_KEY_RECORD, 'the signing key record "key/"'],
  [`${WEBHOOK_RECORDS}deploys`, 'the record "webhook/settings/deploys"'],
  ['token/5e884898', 'the record of a token'],
  ['revoked/5e884898', 'the record of a revoked token'],
  ['user/ann\n', 'the record "user/ann\\n"'],
])('the named record %j is reported as %s', (name, text) => {
  expect(describeKey(machineKey(`u${name}`))).toBe(text);
});

test.each([
  ['the Raft hard state', keys.hardState],
  ['the identity record', keys.identity],
  ['the boot counter', keys.boots],
  ['the generation record', keys.generation],
  ['the log start record (generation 3)', generationKey(Prefix.start, 3)],
  ['log entry 7', logKey(1, 7)],
  ["the state machine's metadata", stateKey(1)],
  ['the version of revision 9 (change 2)', versionKey(1, 9, 2)],
])('a key that only starts like that of %s is not reported as it', (text, key) => {
  expect(describeKey(key)).toBe(text);
  const longer = Buffer.concat([key, Buffer.from('x')]);
  expect(describeKey(longer)).toBe(`the record with key ${longer.toString('hex')}`);
});
