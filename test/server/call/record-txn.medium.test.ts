import { expect, it, onTestFinished, vi } from 'vitest';
import { keyOfText } from '../../../src/base/ids.js';
import { KNOWN_LEVEL } from '../../../src/base/levels.js';
import { limits } from '../../../src/base/limits.js';
import { validateTxn } from '../../../src/core/machine/commands/txn-validation.js';
import { displayText } from '../../../src/core/model/messages/display.js';
import { RecordTxn } from '../../../src/server/call/record-txn.js';
import { startApi } from '../api-client.js';

it('gives up on a contended write after 15 seconds, and changes nothing', async () => {
  const { replica, server, stop } = await startApi();
  onTestFinished(stop);
  replica.advance(0);
  const realNow = performance.now.bind(performance);
  let skippedMs = 0;
  const now = vi.spyOn(performance, 'now').mockImplementation(() => realNow() + skippedMs);
  // Each attempt takes six seconds and ends in a conflict.
  const { command } = RecordTxn.prototype;
  const attempts = vi.spyOn(RecordTxn.prototype, 'command').mockImplementation(function (this: RecordTxn, writes) {
    const txn = command.call(this, writes);
    if (attempts.mock.calls.length > 1) skippedMs += 6_000;
    return { ...txn, compares: txn.compares.map((each) => ({ ...each, target: { kind: 'modRevision', value: 999 } })) };
  });
  onTestFinished(() => {
    now.mockRestore();
    attempts.mockRestore();
  });
  const { revision } = replica.machine;
  const response = await fetch(`http://127.0.0.1:${server.port}/v1/agent/maintenance?enable=true`, { method: 'PUT' });
  expect([response.status, await response.text()]).toEqual([500, expect.stringContaining('try again')]);
  expect(replica.submitted.length).toBeLessThanOrEqual(3);
  expect(replica.machine.revision).toBe(revision);
});

// A scan of all writes for each lease would be quadratic, and exceed the test's timeout.
it("finds the keys of many leases, reflecting the transaction's own writes", async () => {
  const { replica, stop } = await startApi();
  onTestFinished(stop);
  const txn = new RecordTxn(replica.machine);
  const [kept, moved, deleted] = [keyOfText('kept'), keyOfText('moved'), keyOfText('deleted')];
  const [first, second] = [txn.grant(1_000), txn.grant(1_000)];
  for (const key of [kept, moved, deleted]) txn.put(key, '', first);
  txn.put(moved, '', second);
  txn.delete(deleted);
  expect([txn.keysOn(first), txn.keysOn(second)]).toEqual([[kept], [moved]]);
  const leases = Array.from({ length: 30_000 }, () => txn.grant(1_000));
  for (const lease of leases) txn.put(keyOfText(lease), '', lease);
  expect(leases.flatMap((lease) => txn.keysOn(lease))).toEqual(leases);
});

it('names the limit of record txns when a write exceeds it', async () => {
  const { replica, stop } = await startApi();
  onTestFinished(stop);
  const txn = new RecordTxn(replica.machine);
  for (let at = 0; at <= limits.recordsPerRegistryTxn; at++) txn.delete(keyOfText(`k${at}`));
  expect(displayText(validateTxn(txn.command(true), KNOWN_LEVEL)?.message ?? '')).toContain('at most 16384 records');
});
