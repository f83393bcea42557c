/**
 * Resolves references such as `{"$secret": "prod/db/password"}` in a binding's documents. Each secret has its own
 * watch.
 */
import type { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { errorMessage } from '../../base/thrown.js';
import type { ConfigSource } from '../config/config-watch.js';
import { type ConfigDocument, type DocumentRef, parseDocumentName } from '../config/document.js';
import { staleMsOf } from '../watch/stalls.js';
import { issuePath, type SchemaIssue } from './standard-schema.js';

type Path = readonly string[];

export interface Resolved {
  readonly value: unknown;
  readonly issues: readonly SchemaIssue[];
  /** The paths at which secrets were substituted. */
  readonly paths: readonly Path[];
}

/**
 * Replaces parser and schema messages about a secret. Those may quote the value, and issues are logged and reported to
 * the cluster.
 */
export const secretIsInvalid = 'the secret is not valid';

export function redactIssue(issue: SchemaIssue, secrets: readonly Path[]): SchemaIssue {
  const own = issuePath(issue);
  const path = secrets.find((secret) => secret.every((name, at) => own[at] === name));
  return path ? { path, message: secretIsInvalid } : issue;
}

export class SecretReferences {
  /** Called when a watched secret changes. */
  onChange: () => void = () => {};
  /** If set, this reports in place of the client that a secret in use gets no updates. */
  onStall: ((name: string, error: QuorateError) => void) | undefined;
  private readonly followed = new Map<string, WatchedSecret>();
  /** The secrets that documents have referenced since unused secret watches were last closed. */
  private readonly referenced = new Set<string>();
  private lastResolved: ReadonlySet<string> = new Set();
  private closed = false;

  /** @param allowed Document names, or prefixes followed by `*`. */
  constructor(
    private readonly allowed: readonly string[],
    private readonly watch: (document: DocumentRef) => ConfigSource,
    private readonly optionName = 'the binding\'s "secrets" option',
  ) {}

  /** The error that blocks the updates of a secret in use. */
  get stall(): QuorateError | undefined {
    return [...this.followed.values()].find(({ stall }) => stall)?.stall;
  }

  /** The versions of the secrets in the last accepted value. */
  get applied(): ConfigDocument[] {
    return [...this.followed.values()].flatMap(({ applied }) => applied ?? []);
  }

  /** Returns a copy of the value in which each reference is replaced by the secret's text. */
  async resolve(value: unknown): Promise<Resolved> {
    const names = new Set<string>();
    replaceReferences(value, [], (name) => names.add(name));
    this.lastResolved = names;
    if (names.size > limits.secretReferences)
      return { value, paths: [], issues: [{ message: `it references more than ${limits.secretReferences} secrets` }] };
    await Promise.all([...names].map((name) => this.follow(name)));
    const issues: SchemaIssue[] = [];
    const paths: Path[] = [];
    const filled = replaceReferences(value, [], (name, path) => {
      paths.push(path);
      try {
        return this.textOf(name);
      } catch (error) {
        issues.push({ path, message: errorMessage(error) });
        return undefined;
      }
    });
    return { value: filled, issues, paths };
  }

  /** Returns the ID of the canary release that a resolved secret belongs to, or 0 if it is stable. */
  releaseOf(name: string): number {
    return this.followed.get(name)?.release ?? 0;
  }

  /** Marks the secrets of the last resolved value as applied. */
  accept(): void {
    for (const name of this.lastResolved) this.followed.get(name)?.accept();
  }

  /** Forwards request counts, so that canary analysis also works for releases of secrets. */
  count(calls: number, errors: number): void {
    for (const { source } of this.followed.values()) source.reporter.count(calls, errors);
  }

  /** Reports the applied secrets whose listener has failed, with the reasons by document name. */
  setFailures(failures: ReadonlyMap<string, string>): void {
    for (const [name, secret] of this.followed) secret.setListenerFailure(failures.get(name));
  }

  /** Reports the applied versions to the cluster and stops watching secrets that are no longer referenced. */
  sweep(): void {
    for (const [name, secret] of this.followed) {
      if (this.referenced.has(name)) secret.report();
      else {
        secret.close();
        this.followed.delete(name);
      }
    }
    this.referenced.clear();
  }

  close(): void {
    this.closed = true;
    for (const secret of this.followed.values()) secret.close();
  }

  private async follow(name: string): Promise<void> {
    const ref = parseDocumentName(name);
    const allows = (pattern: string) =>
      pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern;
    if (this.closed || !ref || !this.allowed.some(allows)) return;
    const onStall = this.onStall?.bind(undefined, name);
    const secret = this.followed.get(name) ?? new WatchedSecret(this.watch(ref), () => this.onChange(), onStall);
    this.followed.set(name, secret);
    this.referenced.add(name);
    await secret.loaded;
  }

  private textOf(name: string): string {
    const secret = this.followed.get(name);
    if (!secret) throw new Error(`$secret must name a document that ${this.optionName} allows`);
    const document = secret.take();
    if (!document) throw secret.failure ?? new Error(`there is no document ${name}`);
    return document.text();
  }
}

interface State {
  readonly document?: ConfigDocument;
  readonly revision: number;
}

class WatchedSecret {
  failure: Error | undefined;
  stall: QuorateError | undefined;
  applied: ConfigDocument | undefined;
  /** Resolves once the first snapshot or an error has arrived. */
  readonly loaded: Promise<void>;
  private newest: State = { revision: 0 };
  private validated = this.newest;
  private isInvalid = false;
  private listenerFailure: string | undefined;
  private onFirst: (() => void) | undefined;

  constructor(
    readonly source: ConfigSource,
    private readonly onChange: () => void,
    onStall: ((error: QuorateError) => void) | undefined,
  ) {
    this.loaded = new Promise((resolve) => {
      this.onFirst = resolve;
    });
    source.start(
      {
        onEvent: (event) => {
          if (staleMsOf(event) === 0) this.stall = undefined;
          if (event.kind === 'progress' || (event.kind === 'changes' && event.items.length === 0)) return;
          this.newest = { document: event.items.find(({ deleted }) => !deleted), revision: event.revision };
          this.notify(undefined);
        },
        retriesAfter: (rejection) => {
          if (!this.failure) this.notify(rejection);
          return true;
        },
        reportsStalls: onStall !== undefined,
        onStall: (error) => {
          // Without a value, the failure makes the documents that reference the secret invalid.
          if (!this.newest.document) return;
          if (error.reason !== this.stall?.reason) onStall?.(error);
          this.stall = error;
        },
        onEnd: (error) => this.notify(error),
      },
      undefined,
    );
  }

  get release(): number {
    return this.validated.document?.release ?? 0;
  }

  take(): ConfigDocument | undefined {
    this.validated = this.newest;
    return this.validated.document;
  }

  accept(): void {
    this.applied = this.validated.document;
  }

  report(): void {
    const { source, validated, applied } = this;
    this.isInvalid = applied !== undefined && applied.version !== validated.document?.version;
    this.reportRejection();
    source.acknowledge(validated.revision);
  }

  setListenerFailure(reason: string | undefined): void {
    this.listenerFailure = reason;
    this.reportRejection();
  }

  private reportRejection(): void {
    const { applied } = this;
    const reason = this.isInvalid ? secretIsInvalid : this.listenerFailure;
    this.source.reporter.setRejected(applied && reason ? [{ key: applied.key, version: applied.version, reason }] : []);
  }

  close(): void {
    this.source.close();
    this.onFirst?.();
  }

  private notify(failure: Error | undefined): void {
    this.failure = failure;
    (this.onFirst ?? this.onChange)();
    this.onFirst = undefined;
  }
}

/** @param path The path of `value`. It is modified during the call and restored afterward. */
function replaceReferences(value: unknown, path: string[], by: (name: string, path: Path) => unknown): unknown {
  const below = (name: string, inner: unknown): unknown => {
    path.push(name);
    const result = replaceReferences(inner, path, by);
    path.pop();
    return result;
  };
  if (Array.isArray(value)) return value.map((inner, at) => below(String(at), inner));
  if (typeof value !== 'object' || value === null || ![Object.prototype, null].includes(Object.getPrototypeOf(value)))
    return value;
  const entries = Object.entries(value);
  if (entries.length === 1 && '$secret' in value) return by(String(value.$secret), [...path]);
  return Object.fromEntries(entries.map(([name, inner]) => [name, below(name, inner)]));
}
