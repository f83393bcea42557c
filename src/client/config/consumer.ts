/** The consumer identity that a client sends when it reads documents, and the releases that have selected it. */
import { randomBytes } from 'node:crypto';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { errorMessage } from '../../base/thrown.js';
import type { ConsumerIn, ConsumerInstance } from '../../wire/proto/gen/quorate.js';
import { invalidArgument, rejectWireName } from '../checks.js';
import type { ConnectOptions, ConsumerOptions } from '../options.js';
import type { InstanceData } from '../registry/instance.js';
import type { ConfigDocument } from './document.js';
import { monitorExceptions, type ProcessExit } from './exit.js';
import type { CountedRequest } from './request-tally.js';

export const consumerVariable = 'QUORATE_CONSUMER';
const consumerFields = ['name', 'service', 'instance', 'zone', 'version', 'labels'];

/** The option to read the stable version regardless of canary releases. */
export interface ForAllOption {
  /** Reads the stable version, even if a canary release has selected this client. */
  readonly stable?: boolean | undefined;
}

export class ConsumerIdentity {
  /** The releases received by any read or watch of this client. */
  readonly holds = new HeldReleases();
  /** Set when the client is closed. */
  exit: ProcessExit | undefined;
  /** The open watches that report request counts. */
  readonly counters = new Set<{ countAutomatically(request: CountedRequest): void }>();
  private isServer = false;
  private facts: ConsumerOptions | undefined;
  /** Where the identity comes from. Only one from a registration follows that registration's changes. */
  private origin: 'option' | 'variable' | 'service' | 'registration';
  private registration: { readonly state: string } | undefined;
  private readonly registered = new Map<object, ConsumerInstance>();
  /** Created on first use, because loading `node:crypto` slows down the CLI's reads. */
  private clientId: string | undefined;
  private readonly listeners = new Set<(changed: 'facts' | 'instances') => void>();

  /** @throws QuorateError INVALID_FIELD, TypeError */
  constructor(given: ConnectOptions['consumer'], environment: NodeJS.ProcessEnv) {
    const variable = environment[consumerVariable];
    const explicit = given ?? (variable ? parseConsumer(variable, consumerVariable) : undefined);
    if (explicit === undefined) this.origin = 'registration';
    else this.origin = explicit === given ? 'option' : 'variable';
    this.facts = explicit === undefined || explicit === false ? undefined : checked(explicit, 'consumer');
  }

  /** Returns the consumer identity for a request, or undefined to read the stable version. */
  message(namespace: string, options: ForAllOption | undefined): ConsumerIn | undefined {
    rejectWireName(options, 'forAll', 'stable');
    if (!this.facts || options?.stable) return undefined;
    monitorExceptions();
    this.clientId ??= randomBytes(8).toString('hex');
    return { ...this.facts, clientId: this.clientId, holds: this.holds.of(namespace) };
  }

  /** This client's open registrations. A release can break any of them, so canary analysis checks them all. */
  get instances(): ConsumerInstance[] {
    return this.facts ? [...this.registered.values()].slice(0, limits.consumerInstances) : [];
  }

  /**
   * Called when the cluster accepts a registration. The first registration identifies the consumer until it is closed.
   */
  onRegistered(registration: { readonly state: string }, instance: InstanceData): void {
    if (!this.registered.has(registration)) {
      this.registered.set(registration, {
        service: `${instance.namespace}/${instance.service}`,
        instance: instance.id,
      });
      this.notify('instances');
    }
    if (this.origin !== 'registration') return;
    if (!this.registration || this.registration.state === 'closed') this.registration = registration;
    if (this.registration !== registration) return;
    const facts = consumerOf(instance);
    if (JSON.stringify(facts) === JSON.stringify(this.facts)) return;
    this.facts = facts;
    this.notify('facts');
  }

  /**
   * Identifies the consumer as an instance that is not registered yet, unless the `consumer` option has done so.
   * @throws Error if documents are being watched already
   */
  identifyAs(instance: InstanceData): void {
    if (this.origin === 'option') return;
    if (this.counters.size > 0)
      throw new Error(
        'await service() before config.bind(), view() or watch(); otherwise a restarted canary starts on the stable version',
      );
    this.origin = 'service';
    this.facts = consumerOf(instance);
  }

  /** Counts a request that middleware has seen. */
  countServed(request: CountedRequest): void {
    this.isServer = true;
    for (const counter of this.counters) counter.countAutomatically(request);
  }

  /** Counts a call to a service. A server's calls are not timed, because many fast ones would hide its slow responses. */
  countCall(request: CountedRequest): void {
    for (const counter of this.counters)
      counter.countAutomatically(this.isServer ? { outcome: request.outcome } : request);
  }

  onClosed(registration: object): void {
    if (this.registered.delete(registration)) this.notify('instances');
  }

  /** Returns a function that removes the listener. */
  onChange(listener: (changed: 'facts' | 'instances') => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  private notify(changed: 'facts' | 'instances'): void {
    for (const listener of this.listeners) listener(changed);
  }
}

/** Derives a consumer identity from an instance. Metadata entries that exceed the consumer size limits are dropped. */
export function consumerOf({ namespace, service, id, zone, version, metadata }: InstanceData): ConsumerOptions {
  const facts = { service: `${namespace}/${service}`, instance: id, zone, version };
  let room = limits.consumerBytes - Buffer.byteLength(Object.values(facts).join(''));
  const labels: [string, string][] = [];
  for (const entry of Object.entries(metadata ?? {})) {
    const bytes = Buffer.byteLength(entry.join(''));
    if (bytes > room || labels.length === limits.consumerLabels) continue;
    room -= bytes;
    labels.push(entry);
  }
  return { ...facts, labels: Object.fromEntries(labels) };
}

/**
 * Parses a consumer name or a JSON object of consumer options.
 * @throws QuorateError INVALID_FIELD
 */
export function parseConsumer(text: string, field: string): ConsumerOptions {
  if (!text.trim().startsWith('{')) return { name: text.trim() };
  try {
    return checked(JSON.parse(text.trim()), field);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new QuorateError('INVALID_FIELD', `${field} must be a name or JSON: ${errorMessage(error)}`, { field });
  }
}

/**
 * Rejects unknown fields, because a typo would silently exclude the consumer from releases. The member validates the
 * values.
 */
function checked(facts: ConsumerOptions, field: string): ConsumerOptions {
  if (typeof facts !== 'object')
    throw invalidArgument(field, "an object such as { name: 'worker-1' }, or false", facts);
  const unknown = Object.keys(facts).find((name) => !consumerFields.includes(name));
  if (unknown === undefined) return { ...facts };
  const text = `${field} has the unknown field ${JSON.stringify(unknown)}; valid fields are ${consumerFields.join(', ')}`;
  throw new QuorateError('INVALID_FIELD', text, { field });
}

/** A document that is never read again would otherwise be remembered forever. */
const maxHeldDocuments = 10_000;

/** Tracks which release each received document belongs to. */
export class HeldReleases {
  /** Keyed by document name, from the least to the most recently received. */
  private readonly held = new Map<string, Pick<ConfigDocument, 'namespace' | 'release'>>();

  note(documents: readonly ConfigDocument[]): void {
    for (const { name, namespace, release, since } of documents) {
      // Ignore a document that predates its known release; it came from a lagging member. A release ID is its start
      // revision.
      if (since < (this.held.get(name)?.release ?? 0)) continue;
      this.held.delete(name);
      if (release !== 0) this.held.set(name, { namespace, release });
    }
    for (const oldest of this.held.keys()) {
      if (this.held.size <= maxHeldDocuments) break;
      this.held.delete(oldest);
    }
  }

  /** Returns the release IDs in a namespace, newest first. Including a release that has ended is harmless. */
  of(namespace: string): number[] {
    const ids = [...this.held.values()].filter((each) => each.namespace === namespace).map(({ release }) => release);
    return [...new Set(ids)].sort((a, b) => b - a).slice(0, limits.consumerHolds);
  }
}
