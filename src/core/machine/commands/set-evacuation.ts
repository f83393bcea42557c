import { assert } from '../../../base/assert.js';
import { type LeaseId, NO_LEASE } from '../../../base/ids.js';
import { objectBytes } from '../../../base/json/json-object.js';
import { type EvacuationRecord, type EvacuationStep, evacuationKey } from '../../model/evacuation.js';
import { need } from '../../model/grant.js';
import { grantFor, overlaps, parsePattern } from '../../model/service-pattern.js';
import { undoOfFailover } from '../changes/undo-rules.js';
import { scopes } from '../gate.js';
import { grant } from '../leases/grant.js';
import type { Parts } from '../parts.js';
import { asJson, type CommandType } from './command-type.js';

/** Stored in the log as JSON, so the field names are part of the log format. See SetEvacuationRequest. */
export interface SetEvacuationCommand {
  readonly kind: 'setEvacuation';
  readonly step: EvacuationStep;
  /** Without duplicates. */
  readonly patterns: readonly string[];
  readonly excluded: readonly string[];
  readonly region: string;
  readonly revision: number;
  readonly operatorName: string;
  readonly reason: string;
}

/** An abandoned request must not keep the other region from evacuating. */
const REQUEST_TTL_MS = 120_000;

export const setEvacuation: CommandType<'setEvacuation', SetEvacuationCommand> = {
  ...asJson,
  scope: scopes.exempt('an evacuation or a return may be what ends an incident'),
  timeline: { entries: ['failover'], omits: ['housekeeping'] },
  undo: undoOfFailover,
  /** Changes only the records. The instances follow at the end of the log entry (registry/evacuating.ts). */
  apply(parts, command) {
    if (command.step === 'request') request(parts, command);
    else for (const pattern of command.patterns) conclude(parts, command, pattern);
    parts.keys.commit();
    return { kind: 'ok' };
  },
  missingPermission: (permissions, { patterns }) =>
    patterns
      .map(parsePattern)
      .map((pattern) => (pattern ? grantFor('manage', pattern) : need.admin))
      .find((each) => !permissions.allows(each)),
  growth: (_parts, { step }) => (step === 'request' ? 'change' : 'none'),
};

function request(parts: Parts, command: SetEvacuationCommand): void {
  const { region, operatorName, reason } = command;
  const patterns = command.patterns.filter((each) => !parts.services.regions.evacuations.get(each)?.started);
  if (patterns.length === 0) return;
  const granted = grant(parts, NO_LEASE, REQUEST_TTL_MS, 'machine');
  assert(granted.kind === 'granted', 'the TTL of a request must be positive');
  for (const pattern of patterns) {
    const excluded = command.excluded.filter((each) => overlaps(each, pattern));
    const record: EvacuationRecord = {
      pattern,
      excluded,
      region,
      started: false,
      operatorName,
      reason,
      atMs: parts.wallMs,
    };
    store(parts, record, granted.lease.id);
  }
}

function conclude(parts: Parts, command: SetEvacuationCommand, pattern: string): void {
  const key = evacuationKey(pattern);
  const [stored, entry] = [parts.services.regions.evacuations.get(pattern), parts.keys.index.get(key)];
  if (!stored || !entry) return;
  const { revision, ...record } = stored;
  if (command.step !== 'end' && (record.started || revision !== command.revision)) return;
  if (command.step === 'start') store(parts, { ...record, started: true }, NO_LEASE);
  else parts.keys.delete(key, entry);
}

function store({ keys }: Parts, record: EvacuationRecord, lease: LeaseId): void {
  keys.put(evacuationKey(record.pattern), objectBytes({ ...record }), lease);
}
