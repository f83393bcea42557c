/**
 * The table of conditions: the lasting states that an operator must know about. `status`, `doctor`, the console and the
 * metrics render it. test/console/conditions.verify.ts looks for each row in each view that does not have an exception.
 */
import {
  blockedProposals,
  type FreezeFacts,
  freezes,
  heldProposals,
  type ProposalFacts,
  pausedReleases,
  type ReleaseFacts,
  waitingReleases,
} from './changes.js';
import {
  alarms,
  authDisabled,
  type ClusterFacts,
  drillCopy,
  exposedZnodes,
  memberCertificates,
  memoryQuota,
  noQuorum,
  unfinishedUpgrade,
} from './cluster.js';
import { type ClusterCondition, type Occurrence, type Severity, severities } from './condition.js';
import {
  type ClientCertificateFacts,
  expiringClientCertificates,
  expiringTokens,
  type TokenFacts,
} from './credentials.js';
import { type AddressFacts, invalidAddresses } from './instances.js';
import { membersBehind, membersDown, membersNotVoting } from './members.js';
import { evacuations, failovers, type SyncFacts, stalledSyncs, unconfirmedCopies } from './regions.js';

/** The observations from which conditions are found, and who may see them. server/conditions enforces that. */
export interface Facts {
  /** Everyone who may read the status. The CLI observes this part itself. */
  readonly cluster: ClusterFacts;
  /** Administrators, and the user whose tokens they are. */
  readonly tokens: readonly TokenFacts[];
  /** Administrators, and the user whom they name. */
  readonly clientCertificates: readonly ClientCertificateFacts[];
  /** The readers of any document or service in the namespace. */
  readonly freezes: readonly FreezeFacts[];
  /** The readers of any of a release's documents. */
  readonly releases: readonly ReleaseFacts[];
  /** The readers of all of a proposal's documents. */
  readonly proposals: readonly ProposalFacts[];
  /** The readers of each service, and for a sync's own state, the readers of its replicas. */
  readonly syncs: readonly SyncFacts[];
  /** The readers of each service. */
  readonly addresses: readonly AddressFacts[];
}

export type Source = keyof Facts;
export type View = 'status' | 'doctor' | 'console' | 'metrics';

interface ConditionType {
  readonly severity: Severity;
  readonly source: Source;
  readonly find: (facts: Partial<Facts>, nowMs: number) => readonly Occurrence[];
  /** The views that do not list the condition, each with what it shows instead. */
  readonly except: Readonly<Partial<Record<View, string>>>;
}

function row<S extends Source>(
  severity: Severity,
  source: S,
  find: (facts: Facts[S], nowMs: number) => readonly Occurrence[],
  except: ConditionType['except'] = {},
): ConditionType {
  return {
    severity,
    source,
    except,
    find(all, nowMs) {
      const facts: Facts[S] | undefined = all[source];
      return facts ? find(facts, nowMs) : [];
    },
  };
}

const inMemberTable = "the member's row in the table";
const ownCheck = 'a check of its own, which also reports a healthy value';

export const conditionTypes = {
  'no-quorum': row('fault', 'cluster', noQuorum, { status: 'an error, and exit code 5', doctor: ownCheck }),
  alarm: row('fault', 'cluster', alarms),
  'member-down': row('fault', 'cluster', membersDown, {
    status: inMemberTable,
    doctor: 'a check of its own, which also names the cause',
    metrics: "Prometheus' `up`, because a scrape queries no other member",
  }),
  'auth-disabled': row('fault', 'cluster', authDisabled),
  'member-not-voting': row('warning', 'cluster', membersNotVoting, { status: inMemberTable }),
  'member-behind': row('warning', 'cluster', membersBehind),
  'memory-quota': row('warning', 'cluster', memoryQuota, { doctor: ownCheck }),
  upgrade: row('warning', 'cluster', unfinishedUpgrade),
  'znode-acls': row('warning', 'cluster', exposedZnodes),
  drill: row('planned', 'cluster', drillCopy),
  'member-certificate': row('warning', 'cluster', memberCertificates, { doctor: ownCheck }),
  'client-certificate': row('warning', 'clientCertificates', expiringClientCertificates),
  token: row('warning', 'tokens', expiringTokens),
  freeze: row('planned', 'freezes', freezes),
  'release-waiting': row('warning', 'releases', waitingReleases),
  'release-paused': row('planned', 'releases', pausedReleases, { console: 'the list of releases in progress' }),
  'proposal-blocked': row('warning', 'proposals', blockedProposals),
  'proposal-held': row('warning', 'proposals', heldProposals),
  evacuation: row('planned', 'syncs', evacuations),
  failover: row('warning', 'syncs', failovers, { console: "the service's incident" }),
  'unconfirmed-copies': row('fault', 'syncs', unconfirmedCopies),
  'region-sync': row('warning', 'syncs', stalledSyncs),
  'instance-address': row('warning', 'addresses', invalidAddresses),
};

export type ConditionKind = keyof typeof conditionTypes;

/** Members may be newer than the CLI. */
export function isKnownKind(kind: string): kind is ConditionKind {
  return Object.hasOwn(conditionTypes, kind);
}

export function isListedIn(view: View, { kind }: Pick<ClusterCondition, 'kind'>): boolean {
  return !isKnownKind(kind) || conditionTypes[kind].except[view] === undefined;
}

export function sourceOf({ kind }: ClusterCondition): Source | undefined {
  return isKnownKind(kind) ? conditionTypes[kind].source : undefined;
}

/** Returns the conditions that follow from the given facts, most severe first. */
export function findConditions(facts: Partial<Facts>, nowMs: number): ClusterCondition[] {
  return bySeverity(
    Object.entries(conditionTypes).flatMap(([kind, { severity, find }]) =>
      find(facts, nowMs).map((each) => ({ kind, severity, ...each })),
    ),
  );
}

export function bySeverity(conditions: readonly ClusterCondition[]): ClusterCondition[] {
  return conditions.toSorted((a, b) => severities.indexOf(a.severity) - severities.indexOf(b.severity));
}
