/**
 * Released behavior must never change: the log of each released feature level must produce the same state, byte for
 * byte.
 */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { index, term } from '../../../src/base/ids.js';
import { KNOWN_LEVEL, since } from '../../../src/base/levels.js';
import { boundsAt, LEASE_EXTENSION, MAX_SHARERS } from '../../../src/core/machine/bounds.js';
import type { Entry } from '../../../src/core/raft/types.js';
import { releases } from '../../compat/releases.js';
import { type Replayed, replay } from './replay.js';

const highestLevels = [...new Set(releases.map(({ level }) => level))];
const frozen = Math.max(...highestLevels);
/** Levels 2 to 8 have no recordings of their own. */
const levels = [1, ...Array.from({ length: frozen - 8 }, (_, i) => 9 + i)];
/**
 * Each recording was made by record.ts with the first release of its feature level. The random commands cover level 1,
 * the scenario covers later features, and from level 21 on, a script covers the rules that depend on time or on a race.
 */
const recordings = levels.flatMap((level) => [
  `level-${level}`,
  ...(level > 1 && highestLevels.includes(level) ? [`level-${level}-scenario`] : []),
  ...(level >= 21 ? [`level-${level}-script`] : []),
]);

interface Recorded {
  readonly log: readonly (readonly [kind: Entry['kind'], data: string])[];
  readonly replayed: Replayed;
}

test.each(recordings)('replaying %s produces the recorded state', async (recording) => {
  const file = new URL(`${recording}.json.gz`, import.meta.url);
  const { log, replayed }: Recorded = JSON.parse(gunzipSync(readFileSync(file)).toString());
  const entries = log.map(([kind, data], at) => {
    return { index: index(at + 1), term: term(1), kind, data: Buffer.from(data, 'base64') };
  });
  const now = await replay(entries);
  const differs = replayed.hashes.find(([at, hash], i) => now.hashes[i]?.[0] !== at || now.hashes[i]?.[1] !== hash);
  expect(
    differs?.[0],
    `this version computes a different state from the log ${recording}: gate the change behind an unreleased feature level (src/base/levels.ts)`,
  ).toBeUndefined();
  expect(now).toEqual(replayed);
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

test('no feature is added to a released level, or moved from one', () => {
  const featuresOf = (level: number) => Object.entries(since).flatMap(([name, at]) => (at === level ? [name] : []));
  expect(Array.from({ length: frozen }, (_, i) => `${i + 1}: ${featuresOf(i + 1).join(' ')}`)).toEqual([
    '1: first',
    '2: level deferredSelfPreservation statusOverrides instanceTakeover noSpace tlsChecks ownedRecords users peerQueries',
    '3: schemas',
    '4: releases',
    '5: canaryAnalysis',
    '6: layers',
    '7: proposals',
    '8: secrets',
    '9: znodes',
    '10: stableHistory canaryAccuracy springMerge stickyContentType masterKeyAlarm',
    '11: leaseOwners registryTxn checkOptions',
    '12: agents',
    '13: quotas serviceRouting readReplicas',
    '14: logout webhooks sasl importedZxids releaseTargets lockoutCheck zookeeperDiscovery',
    '15: instanceConditions sharedInstances minDrainTime agentLeave protectedZnodes',
    '16: releaseEvidence',
    '17: requestFingerprints messageIds tenantHistory quotaCeilings graveyard eras issuers ssoUsers directories leaseExtension stepAside fairEviction tokenExpiry provenance origins weightOverrides proposalRejection chatBots nacosServices',
    '18: canaryRules restoreInPlace leasedItems loginSettings namesakes nestedRules customSubjects partitionHolds',
    '19: minUsable exportExpiry changeLog protocolFields freezes undo bulkContentTypes regions',
    '20: requestOutcomes separateQuotes outcomeHistory fullTimeline resumption heldRecovery heldCopies partialFailover evacuations',
    '21: namespaceRemoval expiredCredentials frozenRetries statedCommits conditions evacuationFallback stormRecovery',
    '22: replacedChecks sweptRecovery sessionKeyRotation unrenewedHosts backlogWaits revokedTokens redactedQuotes authorship heldProposals lapsedApprovals namespaceHandover',
    '23: oneHistory derivedFromStored bracketedAddresses',
  ]);
});
