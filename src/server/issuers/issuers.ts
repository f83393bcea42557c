/** A member's contact with issuers. It keeps their replicated keys up to date, and raises the `issuer` alarm. */
import { within } from '../../base/async/timers.js';
import type { Boundary } from '../../base/faults.js';
import type { Principal } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Issuer, PublicKey } from '../../core/model/issuer.js';
import type { TargetRules } from '../../probes/target-policy.js';
import type { Alarms } from '../../replica/monitor/alarms.js';
import type { Replica } from '../../replica/types.js';
import { submitAsMember } from '../../replica/writes/submit.js';
import { IssuerError } from '../../validation/issuer-error.js';
import { clientSecretOf } from '../secrets/client-secrets.js';
import type { Keyring } from '../secrets/keyring.js';
import type { Configurations } from './client-configurations.js';
import type { IssuerRequests } from './requests.js';

/** The `issuers` section of the settings. */
export interface IssuerAccess extends TargetRules {
  /** The directory with the member's Kubernetes `token` and `ca.crt`. */
  readonly serviceAccount?: string | undefined;
}

export interface IssuersOptions {
  readonly replica: Pick<Replica, 'machine' | 'submit' | 'faults' | 'memberId' | 'isCurrent' | 'readBarrier'>;
  readonly keyring: Keyring;
  readonly access?: IssuerAccess | undefined;
  readonly alarms?: Pick<Alarms, 'set'> | undefined;
  /** Returns monotonic time in milliseconds. */
  readonly now?: () => number;
}

/** This member's state for fetching one issuer's keys. */
interface KeyState {
  /** The settings that decide where the keys come from. A change makes a fetch due at once. */
  readonly source: string;
  dueAt: number;
  /** The rate limit for unknown keys. Each such fetch moves it ahead by one interval. */
  limitedUntil: number;
  fetching: { readonly done: Promise<void>; readonly startedAt: number } | undefined;
  failure: { readonly message: string; readonly sinceMs: number } | undefined;
}

const tickMs = 1_000;
const retryMs = 15_000;
/** The number of fetches for unknown keys that may follow each other without a pause. */
const burst = 3;

export class Issuers {
  readonly waitsUntilCurrent = true;
  readonly periodic = { everyMs: tickMs, run: () => this.boundary.round('schedule', () => this.tick()) };
  private readonly states = new Map<Principal, KeyState>();
  private readonly boundary: Boundary;
  private readonly now: () => number;
  private loading: Promise<IssuerRequests> | undefined;
  private isStopped = false;

  constructor(private readonly options: IssuersOptions) {
    this.boundary = options.replica.faults.boundary('issuers');
    this.now = options.now ?? (() => performance.now());
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    (await this.loading)?.abort();
  }

  /** Starts the fetches that are due. */
  tick(): void {
    const { auth, era } = this.options.replica.machine;
    if (auth.issuers.size + this.states.size === 0 || era.isDrill) return;
    const issuers = auth.issuers.all(({ staticKeys }) => staticKeys.length === 0);
    for (const id of this.states.keys()) if (!issuers.some((issuer) => issuer.id === id)) this.states.delete(id);
    for (const issuer of issuers) if (this.stateOf(issuer).dueAt <= this.now()) void this.refresh(issuer);
    this.raiseAlarm(issuers);
  }

  /** Why this member's latest attempt to fetch the keys failed, if it did. */
  errorOf(issuer: Issuer): string | undefined {
    return issuer.staticKeys.length > 0 ? undefined : this.stateOf(issuer).failure?.message;
  }

  /** Fetches the keys and replicates them if they have changed. Joins a fetch in flight, and never rejects. */
  refresh(issuer: Issuer): Promise<void> {
    if (issuer.staticKeys.length > 0 || this.isStopped) return Promise.resolve();
    const state = this.stateOf(issuer);
    state.fetching ??= {
      startedAt: this.now(),
      done: this.update(issuer, state).finally(() => {
        state.fetching = undefined;
      }),
    };
    return state.fetching.done;
  }

  /**
   * Refreshes the keys because a JWT names an unknown one. Anyone can send such a JWT, so this is rate-limited, and
   * waits only briefly for a slow issuer.
   */
  async refreshForUnknownKey(named: Issuer): Promise<void> {
    const issuer = this.options.replica.isCurrent ? named : await this.latestOf(named);
    if (!issuer) return;
    const state = this.stateOf(issuer);
    const now = this.now();
    if (!state.fetching && state.limitedUntil - now <= (burst - 1) * limits.issuerRefetchMs) {
      state.limitedUntil = Math.max(state.limitedUntil, now) + limits.issuerRefetchMs;
      void this.refresh(issuer);
    }
    if (!state.fetching) return;
    const waitMs = state.fetching.startedAt + limits.issuerKeyWaitMs - now;
    if (waitMs > 0) await within(state.fetching.done, waitMs, { ref: false });
  }

  /**
   * Discovers the issuer, and returns openid-client's configurations for its OAuth client. Nothing is cached.
   * @throws IssuerError
   * @throws QuorateError MASTER_KEY_MISSING, SECRET_DAMAGED
   */
  async clientOf(issuer: Issuer): Promise<Configurations> {
    const secret = clientSecretOf(this.options.keyring, issuer);
    const { configurationsOf } = await import('./client-configurations.js');
    return configurationsOf(issuer, await this.requests(), secret);
  }

  /** Catches up, and returns the issuer if it still exists. */
  private async latestOf({ id, name }: Issuer): Promise<Issuer | undefined> {
    const { replica } = this.options;
    const deadline = performance.now() + limits.issuerKeyWaitMs;
    if (await new Promise((resolve) => replica.readBarrier(deadline, resolve))) return undefined;
    const latest = replica.machine.auth.issuers.get(name);
    return latest?.id === id ? latest : undefined;
  }

  private requests(): Promise<IssuerRequests> {
    const { access, replica } = this.options;
    const isDrill = (): boolean => replica.machine.era.isDrill === true;
    this.loading ??= import('./requests.js').then(({ IssuerRequests }) => new IssuerRequests(access, isDrill));
    return this.loading;
  }

  private stateOf({ id, ca, inCluster }: Issuer): KeyState {
    const source = inCluster ? 'in cluster' : ca;
    const known = this.states.get(id);
    if (known?.source === source) return known;
    const state = { source, dueAt: 0, limitedUntil: 0, fetching: undefined, failure: undefined };
    this.states.set(id, state);
    return state;
  }

  private async update(issuer: Issuer, state: KeyState): Promise<void> {
    try {
      const { fetchKeys } = await import('./fetch-keys.js');
      const keys = await fetchKeys(issuer, await this.requests(), this.options.access?.serviceAccount);
      state.failure = undefined;
      const isStored = this.hasKeys(issuer, keys) || (await this.replicate(issuer, keys));
      state.dueAt = this.now() + (isStored ? limits.issuerRefreshMs : tickMs);
    } catch (thrown) {
      if (!(thrown instanceof IssuerError)) this.boundary.report(issuer.name, thrown);
      const message = thrown instanceof IssuerError ? thrown.message : "internal error; see the member's log";
      state.failure = { message, sinceMs: state.failure?.sinceMs ?? Date.now() };
      state.dueAt = this.now() + retryMs;
    }
  }

  private hasKeys({ name }: Issuer, keys: readonly PublicKey[]): boolean {
    return JSON.stringify(this.options.replica.machine.auth.issuers.get(name)?.fetchedKeys) === JSON.stringify(keys);
  }

  /** Resolves to true if the keys are now stored, whichever member proposed them. */
  private async replicate(issuer: Issuer, keys: readonly PublicKey[]): Promise<boolean> {
    const change = { action: 'setIssuerKeys', issuer: issuer.name, revision: issuer.revision, keys } as const;
    await submitAsMember(this.options.replica, { kind: 'changeAuth', change });
    return this.hasKeys(issuer, keys);
  }

  private raiseAlarm(issuers: readonly Issuer[]): void {
    const member = this.options.replica.memberId;
    const problems = issuers.flatMap((issuer) => {
      const { failure } = this.stateOf(issuer);
      const effect = issuer.fetchedKeys.length > 0 ? 'its last known keys stay in use' : 'its JWTs are rejected';
      return failure ? { ...failure, message: `issuer ${issuer.name}: ${failure.message}; ${effect}` } : [];
    });
    const since = Math.min(...problems.map(({ sinceMs }) => sinceMs));
    const detail = problems.map((problem) => problem.message).join('. ');
    const message = `the keys of an issuer cannot be fetched; the member's log and "quorate issuer test NAME" say why`;
    this.options.alarms?.set('issuer', problems.length > 0 ? [{ kind: 'issuer', member, since, message, detail }] : []);
  }
}
