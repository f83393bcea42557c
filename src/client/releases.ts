/** Releases: changes of documents that go to some consumers first. */
import { Code, QuorateError } from '../base/errors.js';
import {
  type BeginReleaseResponse,
  type GetReleaseResponse,
  type ListReleasesResponse,
  type RolloutIn,
  releaseService,
} from '../wire/proto/gen/quorate.js';
import type { releaseMoves } from '../wire/proto/plain-release.js';
import {
  moveNumbers,
  plainPreview,
  plainRelease,
  type Release,
  type ReleasePreview,
  type RolloutOptions,
  rolloutRequest,
} from '../wire/proto/plain-release.js';
import { list, wrong } from './checks.js';
import { type MutationOptions, type PublishChange, type PublishOptions, publishRequest } from './config-changes.js';
import type { Connection } from './connection.js';
import type { CallOptions, ReadOptions } from './options.js';
import { readMessage } from './read.js';

export type ReleaseRef = Pick<Release, 'namespace' | 'id'>;
export type ReleaseMove = (typeof releaseMoves)[number];

/** The steps of a canary release and the rules for moving through them. */
export interface CanaryOptions extends RolloutOptions {
  /** Disables canary analysis, so that the release moves only when you advance, promote or abort it. */
  readonly manual?: boolean;
  /** How many consumers may reject the new version before the release is rolled back. */
  readonly acceptRejections?: number;
  /** @deprecated Use `manual`. */
  readonly byHand?: boolean;
  /** @deprecated Use `acceptRejections`. */
  readonly acceptRefusals?: number;
}

export interface BeginReleaseOptions extends Omit<PublishOptions, 'waitMs'>, CanaryOptions {}

export interface BegunRelease extends Release {
  /** The first step reaches so many of so many processes. */
  readonly chosen: number;
  readonly of: number;
  /** Members whose consumers are not counted. */
  readonly silent: readonly string[];
  /** See ReleaseClient.ended. */
  ended(options?: Pick<CallOptions, 'signal'>): Promise<Release>;
}

export interface MoveReleaseOptions extends MutationOptions {
  /** Only if this is the last step that was taken, else RELEASE_MOVED. */
  readonly ifStep?: number;
}

export interface ListReleasesOptions extends ReadOptions {
  /** Only those of this document. */
  readonly key?: string;
  /** Only those that have not ended. */
  readonly open?: boolean;
}

const pollMs = 500;
const stepFields = ['count', 'percent', 'services', 'zones', 'versions', 'expressions', 'by', 'forMs'];

/** `quorate.config.releases`. */
export class ReleaseClient {
  /** Made by connect(). */
  constructor(private readonly connection: Connection) {}

  /** Up to 128 changes of one namespace, which go out together. @throws QuorateError RELEASE_RUNNING, TAKEN_BACK, and as a publish */
  async begin(changes: readonly PublishChange[], options: BeginReleaseOptions = {}): Promise<BegunRelease> {
    const begun = await this.connection.unary(procedures.begin, this.beginRequest(changes, options), options);
    return { ...begun, ended: (waiting) => this.ended(begun, waiting) };
  }

  /** A dry run of `begin`: throws as that would, or lists who would get each step. */
  async preview(changes: readonly PublishChange[], options: BeginReleaseOptions = {}): Promise<ReleasePreview> {
    return this.connection.unary(procedures.preview, { release: this.beginRequest(changes, options) }, options);
  }

  /**
   * Advances a release to its next step, or promotes it if it is at the last step.
   * @throws QuorateError RELEASE_NOT_FOUND, RELEASE_MOVED
   */
  advance(release: ReleaseRef, options?: MoveReleaseOptions): Promise<Release> {
    return this.move(release, 'NEXT', options);
  }

  /**
   * Promotes a release: its versions become the stable versions, which all consumers receive.
   * @throws QuorateError RELEASE_NOT_FOUND, RELEASE_MOVED
   */
  promote(release: ReleaseRef, options?: MoveReleaseOptions): Promise<Release> {
    return this.move(release, 'FINISH', options);
  }

  /**
   * Aborts a release: its canaries return to the stable versions.
   * @throws QuorateError RELEASE_NOT_FOUND, RELEASE_MOVED
   */
  abort(release: ReleaseRef, options?: MoveReleaseOptions): Promise<Release> {
    return this.move(release, 'BACK', options);
  }

  /**
   * Pauses a release at its current step until it is advanced, promoted or aborted.
   * @throws QuorateError RELEASE_NOT_FOUND, RELEASE_MOVED
   */
  pause(release: ReleaseRef, options?: MoveReleaseOptions): Promise<Release> {
    return this.move(release, 'HOLD', options);
  }

  /**
   * The general form of `advance` (NEXT), `promote` (FINISH), `abort` (BACK) and `pause` (HOLD).
   * @throws QuorateError RELEASE_NOT_FOUND, RELEASE_MOVED
   */
  async move({ namespace, id }: ReleaseRef, move: ReleaseMove, options: MoveReleaseOptions = {}): Promise<Release> {
    const { ifStep, author, comment } = options;
    const requestId = this.connection.nextRequestId();
    const request = { namespace, id, move: moveNumbers[move], ifStep, author, comment, requestId };
    return this.connection.unary(procedures.move, request, options);
  }

  /** @throws QuorateError RELEASE_NOT_FOUND */
  async get({ namespace, id }: ReleaseRef, options?: ReadOptions): Promise<Release> {
    return this.connection.unary(procedures.get, { namespace, id, read: readMessage(options) }, options);
  }

  /** Newest first; pages are fetched as needed. */
  async *list(namespace: string, options?: ListReleasesOptions): AsyncGenerator<Release, void, undefined> {
    const request = { namespace, key: options?.key, open: options?.open, read: readMessage(options) };
    let beforeId = 0;
    do {
      const page: ListReleasesResponse = await this.connection.unary(
        procedures.list,
        { ...request, beforeId },
        options,
      );
      yield* page.releases.map(plainRelease);
      beforeId = page.nextBeforeId;
    } while (beforeId > 0);
  }

  /** Resolves when it no longer runs: it is for all, taken back, or WAITING for a person. Outlasts failures of the cluster. */
  async ended(release: ReleaseRef, options?: Pick<CallOptions, 'signal'>): Promise<Release> {
    for (;;) {
      const found = await this.get(release, options).catch(unlessPassing);
      if (found && found.state !== 'RUNNING') return found;
      await new Promise((resolve) => setTimeout(resolve, pollMs));
    }
  }

  private beginRequest(changes: readonly PublishChange[], options: BeginReleaseOptions) {
    return { ...publishRequest(this.connection, changes, options), rollout: checkedRollout(options) };
  }
}

/** A step whose field is misspelt would be for everybody. @throws TypeError */
export function checkedRollout(options: CanaryOptions): RolloutIn {
  for (const [i, step] of list(options.steps ?? [], 'steps').entries())
    if (typeof step !== 'object' || !step || Object.keys(step).some((name) => !stepFields.includes(name)))
      throw wrong(`steps[${i}]`, `an object with nothing but ${stepFields.join(', ')}`, step);
  const { manual = options.byHand, acceptRejections = options.acceptRefusals } = options;
  return rolloutRequest({ ...options, byHand: manual, acceptRefusals: acceptRejections });
}

function unlessPassing(error: unknown): undefined {
  const passing: readonly Code[] = [Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED, Code.RESOURCE_EXHAUSTED];
  if (!(error instanceof QuorateError && passing.includes(error.code))) throw error;
}

const releaseOf = ({ release }: GetReleaseResponse) => plainRelease(release);

const procedures = {
  begin: {
    method: releaseService.begin,
    convert: ({ release, chosen, of, silent }: BeginReleaseResponse) => ({
      ...plainRelease(release),
      chosen,
      of,
      silent,
    }),
  },
  preview: { method: releaseService.preview, convert: plainPreview },
  move: { method: releaseService.move, convert: releaseOf },
  get: { method: releaseService.get, convert: releaseOf },
  list: { method: releaseService.list, convert: (page: ListReleasesResponse) => page },
};
