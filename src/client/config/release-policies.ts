import {
  type ListFreezesResponse,
  type PoliciesResponse,
  protectionService,
  releaseService,
} from '../../wire/proto/gen/quorate.js';
import { type Protection, plainProtection } from '../../wire/proto/plain-protection.js';
import { type Freeze, plainFreeze, plainPolicies, type ReleasePolicy } from '../../wire/proto/plain-release.js';
import { invalidArgument } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import { readMessage } from '../connection/read.js';
import type { CallOptions, Input, ReadOptions } from '../options.js';
import { parseDocumentName } from './document.js';
import { checkedRollout } from './releases.js';

const fields = [
  'pattern',
  'steps',
  'conditions',
  'bakeMs',
  'tolerate',
  'requireRelease',
  'requireSignal',
  'requireTraffic',
  'protectInUse',
];

/**
 * Manages release policies. Available as `quorate.config.policies`. A policy is named after a document, or after a
 * prefix followed by `*`, such as `prod/*`. Each change returns the namespace's policies.
 */
export class PolicyClient {
  /** @internal Created by `connect()`. */
  constructor(private readonly connection: Connection) {}

  /** Creates or replaces a policy. Omitted rules are off. Requires the `admin` permission. */
  async put(
    name: string,
    rules: Input<Partial<Omit<ReleasePolicy, 'pattern'>>>,
    options?: CallOptions,
  ): Promise<ReleasePolicy[]> {
    // A misspelled rule would silently protect nothing.
    if (typeof rules !== 'object' || !rules || Object.keys(rules).some((field) => !fields.includes(field)))
      throw invalidArgument('rules', `an object with only the fields ${fields.slice(1).join(', ')}`, rules);
    const { namespace, pattern } = partsOf(name);
    const { steps, conditions, tolerate } = checkedRollout(rules);
    const request = {
      namespace,
      policy: { ...rules, pattern, steps, conditions, tolerate },
      requestId: this.connection.nextRequestId(),
    };
    return this.connection.unary({ method: releaseService.putPolicy, convert: plainPolicies }, request, options);
  }

  /**
   * Deletes a policy. Requires the `admin` permission.
   * @throws QuorateError POLICY_NOT_FOUND
   */
  async delete(name: string, options?: CallOptions): Promise<ReleasePolicy[]> {
    const request = { ...partsOf(name), requestId: this.connection.nextRequestId() };
    return this.connection.unary({ method: releaseService.deletePolicy, convert: plainPolicies }, request, options);
  }

  /** Lists the policies of a namespace, sorted by pattern. */
  async list(namespace: string, options?: ReadOptions): Promise<ReleasePolicy[]> {
    const request = { namespace, read: readMessage(options) };
    return this.connection.unary({ method: releaseService.listPolicies, convert: plainPolicies }, request, options);
  }

  /**
   * Freezes a namespace, or replaces its freeze. Requires the `admin` permission.
   * @param terms `until` is a date, a timestamp, or a time from now such as `+2h`
   */
  async freeze(
    namespace: string,
    terms: { readonly reason: string; readonly until: Date | string; readonly author?: string | undefined },
    options?: CallOptions,
  ): Promise<Freeze | undefined> {
    const request = {
      namespace,
      reason: terms?.reason,
      until: terms?.until instanceof Date ? terms.until.toJSON() : terms?.until,
      author: terms?.author,
      requestId: this.connection.nextRequestId(),
    };
    const convert = ({ freeze }: PoliciesResponse) => (freeze ? plainFreeze(freeze) : undefined);
    return this.connection.unary({ method: releaseService.freeze, convert }, request, options);
  }

  /**
   * Ends a freeze early. Requires the `admin` permission.
   * @throws QuorateError POLICY_NOT_FOUND if the namespace is not frozen
   */
  async unfreeze(namespace: string, options?: CallOptions): Promise<void> {
    const request = { namespace, requestId: this.connection.nextRequestId() };
    await this.connection.unary({ method: releaseService.unfreeze, convert: plainPolicies }, request, options);
  }

  /** Lists the freezes of the namespaces that the caller may read. */
  async freezes(options?: ReadOptions): Promise<Freeze[]> {
    const convert = ({ freezes }: ListFreezesResponse) => freezes.map(plainFreeze);
    const request = { read: readMessage(options) };
    return this.connection.unary({ method: releaseService.listFreezes, convert }, request, options);
  }

  /**
   * Lists each service with its documents, their policies, its health signals and the next step to improve them.
   * @param namespace only this namespace's documents and services
   */
  async protection(namespace?: string, options?: CallOptions): Promise<Protection> {
    return this.connection.unary({ method: protectionService.list, convert: plainProtection }, { namespace }, options);
  }
}

function partsOf(name: string): { namespace: string; pattern: string } {
  const parsed = parseDocumentName(name);
  if (!parsed) throw invalidArgument('name', "a document or a prefix, such as 'prod/app.json' or 'prod/*'", name);
  return { namespace: parsed.namespace, pattern: parsed.key };
}
