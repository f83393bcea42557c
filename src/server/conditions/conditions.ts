/** Collects the facts that a caller may see, and finds their conditions. Works without a quorum. */
import type { ClusterCondition } from '../../base/conditions/condition.js';
import type { TokenFacts } from '../../base/conditions/credentials.js';
import { type Facts, findConditions } from '../../base/conditions/table.js';
import { wallNow } from '../../base/wall-clock.js';
import type { Access } from '../call/access.js';
import type { Calls } from '../call/calls.js';
import type { ClusterSurvey } from '../peer-query/cluster-survey.js';
import { credentialFacts } from './credential-facts.js';

export class Conditions {
  constructor(
    private readonly calls: Calls,
    private readonly survey: ClusterSurvey,
  ) {}

  async list({ caller, permissions, machine }: Access): Promise<ClusterCondition[]> {
    const { credentials } = await this.survey.read();
    const { tokens, clientCertificates } = credentialFacts(this.calls, credentials);
    const { user, token } = machine.auth.holderOf(caller.principal) ?? {};
    const isOwn = (each: TokenFacts) => each.user === user?.name && (!token || token.name === each.name);
    const facts: Facts = {
      tokens: tokens.filter((each) => permissions.isAdmin || isOwn(each)),
      clientCertificates: clientCertificates.filter(({ name }) => permissions.isAdmin || name === user?.name),
    };
    return findConditions(facts, wallNow());
  }
}
