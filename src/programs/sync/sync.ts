/** Follows documents for `config sync` and `run`: checks and applies each change, and reports the result. */
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { ExponentialDelay } from '../../base/async/backoff.js';
import { Serial } from '../../base/async/serial.js';
import { setLongTimeout, type Timer } from '../../base/async/timers.js';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { errorMessage } from '../../base/thrown.js';
import { type BindingScope, type Documents, scopeName } from '../../client/binding/document-tree.js';
import { lastGoodOf, type Stored } from '../../client/binding/local-file.js';
import { changesTo, Publications, publicationsOf, type ValidationResult } from '../../client/binding/publications.js';
import { rejectedDocumentsOf } from '../../client/binding/rejected-documents.js';
import { stableOf, withdrawnKeys, withVersionsOf } from '../../client/binding/stable-documents.js';
import { ConfigSource } from '../../client/config/config-watch.js';
import type { ConsumerIdentity } from '../../client/config/consumer.js';
import { type ConfigDocument, checkHasValue } from '../../client/config/document.js';
import type { ProcessExit } from '../../client/config/exit.js';
import type { Connection } from '../../client/connection/connection.js';
import type { Cancellable } from '../../client/connection/transport.js';
import { isUnavailable, reasonOf } from '../../client/errors.js';
import type { ConfigEvent } from '../../client/watch/events.js';
import { staleMsOf } from '../../client/watch/stalls.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { counted } from '../../terminal/output/table.js';
import { SyncCache } from './cache.js';
import { wasDeleted } from './deletion.js';
import type { SyncDirectory } from './directory.js';
import { type Hook, runHook } from './hook.js';
import { Rejection } from './rejection.js';
import { type ReferenceOptions, SecretFiles } from './secret-files.js';

export type SyncEvent = 'synced' | 'rejected' | 'trouble';

/** A set of documents that is about to replace the installed one. */
export interface Change {
  readonly documents: Documents;
  readonly isRollback: boolean;
  /** No consumer can have received these documents before this revision. */
  readonly afterRevision: number;
}

export interface SyncOptions extends ReferenceOptions {
  readonly scope: BindingScope;
  /** Default: the connection's identity. */
  readonly consumer?: ConsumerIdentity | undefined;
  /** Without a directory, the documents are only kept in memory. */
  readonly directory?: SyncDirectory | undefined;
  readonly check?: Hook | undefined;
  /** Leaves out documents that this consumer must not receive. */
  readonly select?: ((documents: Documents) => Documents) | undefined;
  /** Throws to reject the documents before they are installed. */
  readonly validate?: ((documents: Documents) => unknown) | undefined;
  /**
   * Makes the program use the installed documents, or throws to reject them.
   * @param restoring true if these are the last good documents, restored after a failure
   */
  readonly reload: (documents: Documents, restoring: boolean) => Promise<void>;
  /**
   * Calls `activate`, which installs and reloads the documents, at the right time. It may also reject them, unless they
   * are a rollback.
   */
  readonly coordinate?: ((change: Change, activate: () => Promise<void>) => Promise<void>) | undefined;
  /** How long to wait for the first response from the cluster. */
  readonly connectMs: number;
  readonly report: (event: SyncEvent, message: string) => void;
}

/** Publications within this time share one check and one reload. */
const coalesceMs = 100;
/** An idle cluster sends a progress event every 4 s, so a longer silence indicates an outage. */
const idleTimeoutMs = 10_000;
const firstRetryMs = 5_000;
const maxRetryMs = 300_000;

export class Sync {
  /** The documents in effect, from the cluster or from an earlier run. */
  documents: Documents | undefined;
  /** Resolves after the first attempt to sync: with undefined if it succeeded, and otherwise with the error. */
  readonly firstResult: Promise<Error | undefined>;
  /** Resolves when a program can start on `documents`. */
  readonly usable: Promise<void>;
  /** Resolves if the cluster rejects the watch before there are any documents. Afterward, every error is retried. */
  readonly failed: Promise<Error>;
  private onResult: (error: Error | undefined) => void = () => {};
  private onUsable: () => void = () => {};
  private onFailed: (error: Error) => void = () => {};
  private readonly source: ConfigSource;
  private readonly secrets: SecretFiles;
  private readonly cache: SyncCache;
  private publications = new Publications();
  private readonly rounds = new Serial();
  private readonly stopping = new AbortController();
  /** The latest documents from the cluster, and the changes that no round has seen yet. */
  private known = new Map<string, ConfigDocument>();
  private arrived: Map<string, ConfigDocument | undefined>[] = [];
  private revision = 0;
  /** The last good documents. They never include a change of a release that has not been promoted. */
  private stable: Documents | undefined;
  /**
   * Set while `documents` has changes of a release that the cluster has withdrawn. Its documents are those to return to,
   * and are undefined if this sync has never had the stable versions.
   */
  private rollback: { readonly documents: Documents | undefined } | undefined;
  /** True from a start with the files of a release until the cluster tells whether that release is still open. */
  private isUnconfirmed = false;
  private isPinned = false;
  /** The last revision that was confirmed while every publication had been applied. */
  private quietRevision = 0;
  private fallingBack = Promise.resolve();
  /** Set while the cluster has no documents in the scope. */
  private foundNothing: Error | undefined;
  /** Failed sets of documents by fingerprint, so that unrelated publications do not run them again. */
  private readonly failures = new Map<string, Error>();
  /** Why the program has not loaded the installed documents, if there were no better ones to restore. */
  private unloaded: Error | undefined;
  /** Why the program has not loaded the last good documents after it failed to load others. */
  private unrestored: Error | undefined;
  private rejection: string | undefined;
  private outage: Error | undefined;
  /** The watch's last error since the last event. */
  private stall: QuorateError | undefined;
  private idleTimer: Cancellable | undefined;
  private retry: Timer | undefined;
  private downTimer: Timer | undefined;
  private readonly retryDelay = new ExponentialDelay(firstRetryMs, maxRetryMs);

  constructor(
    private readonly connection: Connection,
    private readonly options: SyncOptions,
  ) {
    this.source = new ConfigSource(connection, options.scope, { isBound: true, consumer: options.consumer });
    const warn = (message: string) => options.report('trouble', message);
    this.cache = new SyncCache(options.directory, () => connection.endpoints.origin, warn);
    this.secrets = new SecretFiles(connection, options, warn);
    if (this.secrets.references) this.secrets.references.onChange = () => this.schedule();
    this.firstResult = new Promise((resolve) => {
      this.onResult = resolve;
    });
    this.usable = new Promise((resolve) => {
      this.onUsable = resolve;
    });
    this.failed = new Promise((resolve) => {
      this.onFailed = resolve;
    });
  }

  /** Why the published documents may not be in effect. */
  get problem(): string | undefined {
    return this.outage?.message ?? this.foundNothing?.message ?? this.rejection ?? this.unloaded?.message;
  }

  /** The revision at which the cluster had no documents in the scope, if it still has none. */
  get emptyAt(): number | undefined {
    return this.foundNothing && this.revision;
  }

  async start(): Promise<void> {
    const { directory, connectMs } = this.options;
    await this.cache.load();
    const { files, wasRepaired } = this.cache;
    if (files) {
      this.source.inherit(files.holds);
      this.resumeFrom(files, wasRepaired);
      if (wasRepaired && this.stable) await this.restore(this.stable, files.documents);
    }
    if (this.stopping.signal.aborted) return;
    if (!directory) this.expectEvent(connectMs);
    else this.idleTimer = this.connection.startup.waitForState(connectMs, () => this.onSilence(), !this.documents);
    this.source.start(
      {
        onEvent: (event) => this.onEvent(event),
        retriesAfter: (rejection) => {
          this.checkCache();
          if (!this.documents) return false;
          this.expectEvent(Number.POSITIVE_INFINITY);
          this.onOutage(rejection);
          return true;
        },
        reportsStalls: true,
        onStall: (error) => {
          this.stall = error;
          if (this.outage && !isUnavailable(error)) this.onOutage(error);
        },
        onEnd: (error) => {
          if (!error) return;
          this.onResult(error);
          this.onFailed(error);
        },
      },
      undefined,
    );
  }

  /** Keeps the current documents, and confirms no later ones. The watch stays open in order to report the exit. */
  async pin(): Promise<void> {
    this.isPinned = true;
    await this.rounds.run(async () => {});
    // The exit of a program that runs on cached files says nothing about the versions that the cluster has.
    if (this.cache.isInUse && !this.rejection) await this.close();
  }

  /**
   * Stops following, kills a running check, and waits for a running reload.
   * @param exit why the process ends, if it does
   */
  async close(exit?: ProcessExit): Promise<void> {
    if (!this.stopping.signal.aborted) {
      this.stopping.abort();
      this.idleTimer?.cancel();
      this.retry?.cancel();
      this.downTimer?.cancel();
      this.source.reporter.exit = exit;
      this.source.close();
      this.secrets.references?.close();
    }
    await this.rounds.run(async () => {});
  }

  private resumeFrom(stored: Stored, wasRepaired = false): void {
    this.stable = lastGoodOf(stored);
    if (!this.stable) return;
    this.documents = stored.documents;
    const documents = wasRepaired ? this.stable : stored.documents;
    this.isUnconfirmed = documents !== this.stable;
    this.beginWith(documents);
  }

  /** Adopts or drops the cached files, because a response may have shown which cluster this is. */
  private checkCache(): void {
    if (this.revision > 0) return;
    const { cache } = this;
    if (cache.files && !cache.wasRepaired && !this.documents) this.resumeFrom(cache.files);
    if (!cache.ignoreIfForeign()) return;
    this.known = new Map();
    this.publications = new Publications();
    this.stable = undefined;
    this.isUnconfirmed = false;
    if (!cache.isInUse) this.documents = undefined;
  }

  /** Reports the first result, after which the program starts on the documents that there are. */
  private finish(error: Error | undefined): void {
    if (this.documents) {
      this.cache.noteStart();
      this.onUsable();
    }
    this.onResult(error);
  }

  private beginWith(documents: Documents): void {
    this.known = new Map(documents);
    this.publications.begin(documents);
  }

  /** Reports that the cluster provides no documents, after replacing those of a release that may have been rolled back. */
  private fallBack(error: Error): void {
    const { stable, documents, isUnconfirmed } = this;
    this.isUnconfirmed = false;
    if (isUnconfirmed && stable) {
      this.options.report(
        'trouble',
        'cannot confirm that the canary release is still open; restoring the stable files',
      );
      this.beginWith(stable);
      this.fallingBack = this.rounds.run(() => this.restore(stable, documents));
    }
    void this.fallingBack.then(() => this.finish(error));
  }

  private expectEvent(withinMs: number): void {
    this.idleTimer?.cancel();
    this.idleTimer = setLongTimeout(() => this.onSilence(), withinMs);
  }

  private onSilence(): void {
    this.checkCache();
    if (this.stall && !isUnavailable(this.stall)) this.onOutage(this.stall);
    else
      this.onOutage(new QuorateError('UNREACHABLE', `no response from the cluster: ${this.connection.startup.cause}`));
  }

  private onOutage(error: QuorateError): void {
    // The message may name a member, which changes with each attempt.
    if (reasonOf(this.outage) !== error.reason) this.options.report('trouble', this.withFallback(error));
    this.outage = error;
    this.fallBack(error);
  }

  private withFallback({ message }: Error): string {
    return this.documents ? `${message}; keeping the last good configuration` : message;
  }

  private onEvent(event: ConfigEvent): void {
    this.expectEvent(idleTimeoutMs);
    this.noteAge(staleMsOf(event));
    if (event.kind === 'progress') {
      if (this.arrived.length === 0 && this.publications.heldKeys.length === 0) this.quietRevision = event.revision;
      return;
    }
    this.checkCache();
    this.revision = event.revision;
    if (event.kind === 'snapshot') this.keepLost(event.items);
    const isFullState = event.kind === 'snapshot' || this.foundNothing !== undefined;
    this.foundNothing = undefined;
    if (isFullState && event.items.length === 0) void this.onEmpty(event.revision);
    // Snapshots and conflated events do not show which changes were published together, so they are applied as a unit.
    else this.receive(isFullState ? changesTo(this.known, event.items) : publicationsOf(event.items));
  }

  /** A mistyped prefix or a new, empty cluster must not wipe the files, but a deletion that the sync has missed must. */
  private async onEmpty(revision: number): Promise<void> {
    const { scope } = this.options;
    const hint = 'prefix' in scope && /\.\w+\/$/.test(scope.prefix) ? ': specify a prefix, not a document' : '';
    const error = new CommandError(`no documents found at ${scopeName(scope)}${hint}`, CommandExit.NOT_FOUND);
    this.foundNothing = error;
    const [sample] = this.known.values();
    const isDeletion = sample !== undefined && (await wasDeleted(this.connection, sample));
    if (this.foundNothing !== error || this.stopping.signal.aborted) return;
    if (isDeletion) {
      this.foundNothing = undefined;
      return this.receive(changesTo(this.known, []));
    }
    this.options.report('trouble', this.withFallback(error));
    this.source.acknowledge(revision);
    this.fallBack(error);
  }

  private receive(changes: readonly ReadonlyMap<string, ConfigDocument | undefined>[]): void {
    this.isUnconfirmed = false;
    const publication = new Map(changes.flatMap((each) => [...each]));
    for (const [key, document] of publication) {
      if (document) this.known.set(key, document);
      else this.known.delete(key);
    }
    if (publication.size > 0) this.arrived.push(publication);
    this.retryDelay.reset();
    this.schedule();
  }

  /** A member that is cut off keeps sending events, but they are no evidence that the documents are current. */
  private noteAge(staleMs: number): void {
    if (staleMs > idleTimeoutMs) {
      const message = `the member is cut off from the cluster, and its data is over ${idleTimeoutMs / 1_000} s old`;
      this.onOutage(new QuorateError('NO_QUORUM', message));
    } else if (staleMs === 0) {
      if (this.outage !== undefined) this.options.report('trouble', 'the cluster is responding again');
      this.outage = this.stall = undefined;
    }
  }

  private keepLost(snapshot: readonly ConfigDocument[]): void {
    const { stable } = this;
    const loss = this.cache.lossIn(snapshot, stable);
    if (loss && stable) void this.rounds.run(() => this.cache.keepCopy(stable, loss));
  }

  private schedule(): void {
    this.rounds.runShared(() => this.settle()).catch((error: unknown) => this.onFailed(toError(error)));
  }

  private async settle(): Promise<void> {
    const { scope, report, directory } = this.options;
    const { publications, source } = this;
    await sleep(coalesceMs);
    if (this.isPinned || this.stopping.signal.aborted) return;
    this.retry?.cancel();
    const { revision } = this;
    for (const publication of this.arrived.splice(0)) {
      publications.add(publication);
      // Publishing the same content again is a request to try it again.
      if (publications.heldKeys.length !== publication.size) continue;
      this.failures.clear();
      // A program that is down fails every reload, which must not keep a fix from reaching its files.
      this.unloaded ??= this.unrestored;
    }
    this.noteRollback();
    // This comes first, because a failed reload counts against new documents only if the program is up.
    if (this.unloaded && this.documents && !this.rollback) await this.loadAgain(this.documents);
    if (this.unloaded && this.unrestored) this.failures.clear();
    const [error] = (await publications.settle((documents) => this.attempt(documents))).issues;
    if (this.stopping.signal.aborted) return;
    // The newer documents were rejected, but the withdrawn ones must not stay.
    if (this.rollback?.documents) await this.attempt(this.rollback.documents);
    const { references } = this.secrets;
    // The applied documents follow their secrets even while newer documents are rejected.
    if (references && publications.applied && publications.heldKeys.length > 0)
      await this.attempt(publications.applied);
    references?.sweep();
    const { heldKeys } = publications;
    const { document, reason, retry } = error instanceof Rejection ? error.details : { retry: true };
    const names = heldKeys.map((key) => `${scope.namespace}/${key}`);
    const issues = (document !== undefined && names.includes(document) ? [document] : names).map((name) => ({
      document: name,
      message: reason ?? error?.message ?? '',
      path: [],
    }));
    source.reporter.setRejected(rejectedDocumentsOf(scope, publications, issues));
    // The program may only not be running yet, so this is no rejection, which would roll a release back.
    if (!this.unloaded) source.acknowledge(revision);
    // A retry can change the result without changing the revision.
    source.reporter.sendSoon();
    const failure = heldKeys.length > 0 || references ? error : undefined;
    const rejection = failure && `rejected ${listed(names) || 'a changed secret'}: ${this.withFallback(failure)}`;
    if (rejection !== undefined && rejection !== this.rejection) report('rejected', rejection);
    this.rejection = rejection;
    if (!failure) this.failures.clear();
    if (this.unloaded || (failure && retry)) this.retryLater();
    if (this.documents)
      await directory
        ?.remember(this.storedOf(this.documents))
        .catch((cause: unknown) => report('trouble', errorMessage(cause)));
    this.finish(failure);
  }

  private get latest(): Documents {
    return this.options.select?.(this.known) ?? this.known;
  }

  private noteRollback(): void {
    const { documents, stable, publications } = this;
    const keys = documents ? withdrawnKeys(documents, this.latest, stable) : [];
    this.rollback = undefined;
    if (!documents || keys.length === 0) return;
    this.rollback = { documents: stable && withVersionsOf(stable, keys, documents) };
    if (stable && publications.applied) publications.begin(withVersionsOf(stable, keys, publications.applied));
  }

  private storedOf(documents: Documents): Stored {
    return {
      documents,
      holds: this.source.holds,
      stable: stableOf(documents, this.latest, this.stable) ?? null,
      label: this.cache.labelOf(documents),
    };
  }

  private accept(documents: Documents): void {
    this.documents = documents;
    this.stable = stableOf(documents, this.latest, this.stable);
    this.rollback = undefined;
    this.cache.forget();
  }

  /** A check or reload can fail because of the host, such as a full disk or a program that is not running yet. */
  private retryLater(): void {
    if (this.stopping.signal.aborted) return;
    this.retry = setLongTimeout(() => {
      this.failures.clear();
      this.schedule();
    }, this.retryDelay.next());
  }

  private async attempt(published: Documents): Promise<ValidationResult<undefined, Error>> {
    let fingerprint: string | undefined;
    try {
      const selected = this.options.select?.(published) ?? published;
      const documents = await this.secrets.resolve(selected, [this.documents, this.stable]);
      fingerprint = fingerprintOf(documents);
      if (this.documents && fingerprint === fingerprintOf(this.documents)) this.accept(documents);
      else if (this.isRollback(fingerprint)) await this.apply(documents, true);
      else if (this.failures.has(fingerprint)) throw this.failures.get(fingerprint);
      else await this.apply(documents, false);
      this.secrets.references?.accept();
      return { valid: true, value: undefined };
    } catch (cause) {
      const error = toError(cause);
      if (fingerprint !== undefined) this.failures.set(fingerprint, error);
      return { valid: false, issues: [error] };
    }
  }

  private isRollback(fingerprint: string): boolean {
    const targets = [this.rollback?.documents, this.stable === this.documents ? undefined : this.stable];
    return targets.some((documents) => documents && fingerprintOf(documents) === fingerprint);
  }

  /** A rollback is not checked. Its documents have passed before, and the check may depend on the broken program. */
  private async apply(documents: Documents, isRollback: boolean): Promise<void> {
    const { directory, validate, coordinate } = this.options;
    const check = isRollback ? undefined : this.options.check;
    const { signal } = this.stopping;
    if ((await directory?.recreate()) && this.documents) {
      // The current files come first, because the new ones may be rejected.
      await directory?.install(this.storedOf(this.documents));
      await directory?.commit();
    }
    for (const document of documents.values()) checkHasValue(document);
    validate?.(documents);
    await directory?.check(documents, check && ((staged) => runHook(check, staged, documents, signal)));
    signal.throwIfAborted();
    const activate = () => this.activate(documents, isRollback);
    // A deletion or a changed secret is later than the documents' own revisions.
    let afterRevision = this.quietRevision;
    for (const { since } of documents.values()) afterRevision = Math.max(afterRevision, since);
    await (coordinate ? coordinate({ documents, isRollback, afterRevision }, activate) : activate());
  }

  private async activate(documents: Documents, isRollback: boolean): Promise<void> {
    const { directory, reload, report, scope } = this.options;
    await directory?.install(this.storedOf(documents));
    const before = this.documents;
    const fallback = this.rollback ? this.rollback.documents : before;
    this.documents = documents;
    try {
      await reload(documents, false);
      this.unloaded = this.unrestored = undefined;
    } catch (error) {
      if (fallback && !isRollback && !this.unloaded) {
        await this.restore(fallback, before);
        throw error;
      }
      // The program may be waiting for these files in order to start.
      report('trouble', `${errorMessage(error)}; keeping the files, because ${reasonToKeep(isRollback, fallback)}`);
      this.unloaded = toError(error);
      // If `run` restarts its program, this is the attempt whose failure ends the run.
      if (before) await this.loadAgain(documents, true);
      if (this.unloaded) this.onResult(this.unloaded);
    }
    this.accept(documents);
    await directory?.commit().catch((error: unknown) => report('trouble', errorMessage(error)));
    report('synced', `synced ${counted(documents.size, 'document')} from ${scopeName(scope)}`);
    this.onUsable();
  }

  /** A program that stays down with the last good files may be crashing on them, and the rejected ones may be the fix. */
  private expectRecovery(): void {
    this.downTimer?.cancel();
    if (this.stopping.signal.aborted) return;
    this.downTimer = setLongTimeout(() => {
      this.unloaded ??= this.unrestored;
      if (this.unloaded) this.schedule();
    }, limits.programRecoveryMs);
  }

  private async loadAgain(documents: Documents, restoring = false): Promise<void> {
    const { reload, report, scope } = this.options;
    try {
      await reload(documents, restoring);
      this.unloaded = this.unrestored = undefined;
      report('synced', `reloaded ${counted(documents.size, 'document')} from ${scopeName(scope)}`);
    } catch (error) {
      this.unloaded = toError(error);
    }
  }

  /**
   * Reloads again after reverting, because a reload that failed may have taken effect in part.
   * @param committed the documents that reverting the directory leads to
   */
  private async restore(documents: Documents, committed: Documents | undefined): Promise<void> {
    const { directory, reload, report } = this.options;
    const warn = (error: unknown) => report('trouble', `while restoring the last good files: ${errorMessage(error)}`);
    try {
      await (documents === committed ? directory?.revert() : directory?.install(this.storedOf(documents)));
    } catch (error) {
      warn(error);
      // A failed installation reverts too. The next round tries again.
      this.documents = committed;
      if (documents !== committed) return;
    }
    this.documents = documents;
    this.rollback = this.unrestored = undefined;
    await reload(documents, true).catch((error: unknown) => {
      this.unrestored = toError(error);
      warn(error);
      this.expectRecovery();
    });
    await directory?.commit().catch(warn);
  }
}

function reasonToKeep(isRollback: boolean, fallback: Documents | undefined): string {
  if (isRollback) return 'they are the stable ones';
  return fallback ? 'the program does not load the earlier ones either' : 'there are no earlier ones to restore';
}

/** Covers only what a program can see, so that promoting or republishing the same content causes no reload. */
function fingerprintOf(documents: Documents): string {
  const hash = createHash('sha256');
  for (const [key, { value, secret, withheld, contentType }] of [...documents].sort(([a], [b]) => (a < b ? -1 : 1)))
    hash.update(JSON.stringify([key, secret, withheld, contentType, value.length])).update(value);
  return hash.digest('hex');
}

function listed(names: readonly string[]): string {
  return names.length > 3 ? `${names.slice(0, 3).join(', ')} and ${names.length - 3} more` : names.join(', ');
}

function toError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}
