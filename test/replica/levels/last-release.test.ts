/** Released behavior must never change: a released log must produce the same state, byte for byte. */
import { expect, test } from 'vitest';
import { KNOWN_LEVEL, since } from '../../../src/base/levels.js';
import { boundsAt, LEASE_EXTENSION, MAX_SHARERS } from '../../../src/core/machine/bounds.js';
import { declarations, type SingleCommand } from '../../../src/core/machine/commands/all.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import { decodeBatch } from '../../../src/replica/codec/batch-codec.js';
import { expectRecordedState, lastLevel, levels, readRecording, recordingsOf } from './recordings.js';

test.each(recordingsOf(lastLevel))('replaying %s produces the recorded state', expectRecordedState);

test('a command that the last release does not know declares a feature level', () => {
  const runs = readRecording(`level-${lastLevel}-commands`).entries.flatMap((entry) => decodeBatch(entry).runs);
  const released = new Set(runs.flatMap(({ requests }) => requests.map(({ command }) => command.kind)));
  const kinds = Object.keys(declarations) as SingleCommand['kind'][];
  expect(kinds.filter((kind) => !released.has(kind) && !declarations[kind].level)).toEqual([]);
});

test.each(levels)('the limits of feature level %i are unchanged', (level) => {
  expect(boundsAt(level)).toEqual({
    expiriesPerEntry: 500,
    instancesPerRevision: 64,
    scrubsPerEntry: 2_000,
    keptVersions: 100,
    requestRetentionMs: 600_000,
    requestsKept: 100_000,
    requestResultBytes: 64 * 1024 * 1024,
    requestsEvictedPerEntry: 1_000,
    bulkPackets: 20,
    bulkStreamsKept: 10_000,
    bulkResultBytes: 16 * 1024 * 1024,
    // These have no effect below feature level 14.
    webhooks: 32,
    webhookBacklogEvents: 10_000,
    webhookBacklogBytes: 4 * 1024 * 1024,
    webhookOutages: 10_000,
    changeLogEntries: 100_000,
    usablePoints: 50_000,
  });
  expect(KNOWN_LEVEL).toBeGreaterThanOrEqual(level);
});

test('the limits of shared instances and lease extensions are unchanged', () => {
  expect(MAX_SHARERS).toBe(255);
  expect(LEASE_EXTENSION).toEqual({ reconnectMs: 30_000, maxTtls: 9, maxMs: 300_000 });
});

test('no rule is added to a released level, or moved from one', () => {
  const featuresOf = (level: number) =>
    Object.entries({ ...replaySince, ...since }).flatMap(([name, at]) => (at === level ? [name] : []));
  expect(Array.from({ length: lastLevel }, (_, i) => `${i + 1}: ${featuresOf(i + 1).join(' ')}`)).toEqual([
    '1: ',
    '2: level deferredSelfPreservation statusOverrides instanceTakeover ownedRecords users',
    '3: schemas',
    '4: releases',
    '5: canaryAnalysis',
    '6: layers',
    '7: proposals',
    '8: secrets',
    '9: znodes',
    '10: stableHistory canaryAccuracy springMerge stickyContentType',
    '11: leaseOwners registryTxn',
    '12: agents',
    '13: quotas serviceRouting',
    '14: webhooks lockoutCheck zookeeperDiscovery',
    '15: instanceConditions sharedInstances minDrainTime protectedZnodes',
    '16: releaseEvidence',
    '17: requestFingerprints messageIds tenantHistory quotaCeilings graveyard eras leaseExtension fairEviction tokenExpiry provenance origins',
    '18: canaryRules restoreInPlace namesakes customSubjects partitionHolds',
    '19: minUsable exportExpiry changeLog protocolFields freezes undo regions',
    '20: requestOutcomes outcomeHistory fullTimeline resumption heldRecovery heldCopies partialFailover evacuations',
    '21: namespaceRemoval expiredCredentials frozenRetries statedCommits evacuationFallback stormRecovery',
    '22: replacedChecks sweptRecovery unrenewedHosts revokedTokens redactedQuotes authorship heldProposals lapsedApprovals namespaceHandover',
    '23: derivedFromStored bracketedAddresses',
    '24: lastingMaintenance',
  ]);
});
