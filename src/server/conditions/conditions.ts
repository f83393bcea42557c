/** Collects the facts that a caller may see, and finds their conditions. Works without a quorum. */
import type { ClusterFacts } from '../../base/conditions/cluster.js';
import type { ClusterCondition } from '../../base/conditions/condition.js';
import type { TokenFacts } from '../../base/conditions/credentials.js';
import { conditionTypes, type Facts, findConditions, isListedIn } from '../../base/conditions/table.js';
import { wallNow } from '../../base/wall-clock.js';
import { Permissions } from '../../core/model/permissions.js';
import { type MetricsPage, seconds } from '../../net/http/metrics-page.js';
import { emptyMemberError } from '../../replica/membership/recovery-watch.js';
import type { Access } from '../call/access.js';
import type { Calls } from '../call/calls.js';
import { type ClusterSurvey, localClusterState } from '../peer-query/cluster-survey.js';
import { localAlarms, localHealth } from '../peer-query/local-status.js';
import type { ServiceIndex } from '../registry/service-index.js';
import { InvalidAddresses } from './address-facts.js';
import { changeFacts } from './change-facts.js';
import { credentialFacts } from './credential-facts.js';
import { syncFacts } from './sync-facts.js';

export class Conditions {
  private readonly addresses: InvalidAddresses;

  constructor(
    private readonly calls: Calls,
    private readonly survey: ClusterSurvey,
    private readonly index: ServiceIndex,
  ) {
    this.addresses = new InvalidAddresses(index);
  }

  /** @throws QuorateError NO_QUORUM if this member has no data, because its list would wrongly be empty */
  async list(call: Access): Promise<ClusterCondition[]> {
    if (this.calls.replica.isEmpty) throw emptyMemberError();
    // The index takes memory, so a cluster without a region sync does not load it for this.
    const needsIndex = call.machine.servicesAcrossRegions().length > 0;
    const [{ cluster, isLed, credentials }] = await Promise.all([
      this.survey.read(),
      needsIndex && this.index.current(),
      this.addresses.load(),
    ]);
    const { caller, permissions, machine } = call;
    const { tokens, clientCertificates } = credentialFacts(this.calls, credentials);
    const { user, token } = machine.auth.holderOf(caller.principal) ?? {};
    const isOwn = (each: TokenFacts) => each.user === user?.name && (!token || token.name === each.name);
    const facts: Facts = {
      cluster: { ...cluster, hasQuorum: isLed },
      tokens: tokens.filter((each) => permissions.isAdmin || isOwn(each)),
      clientCertificates: clientCertificates.filter(({ name }) => permissions.isAdmin || name === user?.name),
      ...changeFacts(machine, permissions),
      syncs: syncFacts(machine, needsIndex ? this.index : undefined, permissions),
      addresses: this.addresses.facts(permissions),
    };
    return findConditions(facts, wallNow());
  }

  /** Reports what this member knows by itself. Only the leader loads the service index for a scrape. */
  addMetrics(page: MetricsPage): void {
    const { calls, index } = this;
    const { machine, leadsSinceMs } = calls.replica;
    const hasIndex = leadsSinceMs !== undefined && index.use().revision > 0;
    this.addresses.start();
    const facts: Facts = {
      cluster: this.ownView(),
      ...credentialFacts(calls),
      ...changeFacts(machine, Permissions.all),
      syncs: syncFacts(machine, hasIndex ? index : undefined, Permissions.all),
      addresses: this.addresses.facts(Permissions.all),
    };
    const found = findConditions(facts, wallNow());
    const kinds = Object.keys(conditionTypes)
      .filter((kind) => isListedIn('metrics', { kind }))
      .map((kind) => [{ kind }, found.filter((each) => each.kind === kind)] as const);
    page.gauges(
      'quorate_conditions',
      'Number of conditions that this member knows of, by kind. Run quorate status for details.',
      kinds.map(([labels, all]) => [labels, all.length]),
    );
    page.gauges(
      'quorate_condition_start_timestamp_seconds',
      'Start of the oldest condition of each kind that records one, as a Unix timestamp in seconds.',
      kinds.flatMap(([labels, all]) => {
        const oldestMs = all.reduce((oldest, { sinceMs = oldest }) => Math.min(oldest, sinceMs), Infinity);
        return oldestMs < Infinity ? [[labels, seconds(oldestMs)] as const] : [];
      }),
    );
  }

  private ownView(): ClusterFacts {
    const { replica } = this.calls;
    const { leader, lag } = replica.status();
    const state = lag?.missesCommits ? 'behind' : 'upToDate';
    return {
      ...localClusterState(replica),
      hasQuorum: leader !== undefined,
      alarms: localAlarms(replica),
      members: [{ name: replica.memberName, state, report: localHealth(this.calls) }],
    };
  }
}
