/** Releases as plain objects, which is how the client and the HTTP API have them. release.proto explains the fields. */
import { present } from '../../base/assert.js';
import { _quorate_v1_MoveReleaseRequest_Move as Move } from './gen/quorate/v1/MoveReleaseRequest.js';
import type {
  PreviewReleaseResponse,
  Release as ReleaseMessage,
  RolloutIn,
  Rollout as RolloutMessage,
} from './gen/quorate.js';

export const moveNumbers = Move;

/** The names of enum values, whose numbers count from 1. */
const releaseStates = ['RUNNING', 'WAITING', 'FOR_ALL', 'TAKEN_BACK'] as const;
export const releaseMoves = ['NEXT', 'FINISH', 'BACK', 'HOLD'] as const;
const verdicts = ['GOOD', 'BAD', 'UNSURE'] as const;

/** Whom a step adds. All conditions given must hold; with neither `count` nor `percent` it is for all who fulfil them. */
export interface ReleaseStep {
  readonly count?: number;
  readonly percent?: number;
  /** `namespace/service`. */
  readonly services?: readonly string[];
  readonly zones?: readonly string[];
  readonly versions?: readonly string[];
  /** Over labels: `tier=beta`, `tier in (a, b)`, `!tier`. */
  readonly expressions?: readonly string[];
  /** A label, `zone`, `version` or `instance`: consumers with the same value are chosen together. */
  readonly by?: string;
  /** Good time before the guard goes on; 5 minutes unless told. */
  readonly forMs?: number;
}

export interface RolloutOptions {
  /** After the last one it is for all. Unless told: one consumer, then 25 %. */
  readonly steps?: readonly ReleaseStep[];
  /** No guard: only a call moves it. */
  readonly byHand?: boolean;
  /** So many consumers may find it invalid without its being taken back. */
  readonly acceptRefusals?: number;
}

export type ConsumerCounts = Readonly<
  Record<'consumers' | 'failing' | 'unchecked' | 'refused' | 'calls' | 'errors', number>
>;

export interface Judgement {
  readonly verdict: (typeof verdicts)[number];
  readonly why: string;
  /** Those who have the release. */
  readonly chosen: ConsumerCounts;
  readonly rest: ConsumerCounts;
  /** Set if there is no control group: `chosen` as they were before the step. */
  readonly before?: ConsumerCounts;
  /** Good time of the current step so far. */
  readonly goodMs: number;
  readonly atMs: number;
}

export interface Release extends Required<RolloutOptions> {
  readonly namespace: string;
  /** The revision in which it began. */
  readonly id: number;
  readonly state: (typeof releaseStates)[number];
  /** `base`: the version for all when it began. */
  readonly versions: readonly { readonly key: string; readonly version: number; readonly base: number }[];
  /** The last step that was taken, from 1. */
  readonly step: number;
  readonly author: string;
  readonly comment: string;
  readonly beganAtMs: number;
  /** Of its last change: when, by whom, and why. */
  readonly movedAtMs: number;
  readonly movedBy: string;
  readonly byGuard: boolean;
  readonly why: string;
  /** The guard's last one. */
  readonly judgement?: Judgement;
}

export interface PreviewedConsumer {
  readonly name: string;
  readonly processes: number;
  /** The highest number of instances that it has registered in one service. */
  readonly instances: number;
}

export interface StepPreview {
  readonly step: ReleaseStep;
  /** After this step, so many of so many processes in its audience have the release. */
  readonly chosen: number;
  readonly of: number;
  /** The consumers that this step adds; at most 1,000, and none unless the caller may read the documents. */
  readonly consumers: readonly PreviewedConsumer[];
  /** How many more it adds. */
  readonly unlisted: number;
}

export interface ReleasePreview {
  readonly steps: readonly StepPreview[];
  /** Consumers that no step can split: names that several processes share, and clients with several instances of one service. */
  readonly shared: readonly PreviewedConsumer[];
  /** Members whose consumers are not counted. */
  readonly silent: readonly string[];
}

export function plainPreview({ rollout, steps, shared, silent }: PreviewReleaseResponse): ReleasePreview {
  const plain = ({ name, processes, instances }: PreviewedConsumer) => ({ name, processes, instances });
  const asked = plainRollout(rollout).steps;
  return {
    steps: steps.map(({ chosen, of, consumers, unlisted }, i) => ({
      step: asked[i] ?? {},
      chosen,
      of,
      consumers: consumers.map(plain),
      unlisted,
    })),
    shared: shared.map(plain),
    silent,
  };
}

export function plainRelease(message: ReleaseMessage | null): Release {
  const release = present(message ?? undefined, 'an answer has its release');
  const { namespace, id, step, author, comment, beganAtMs, movedAtMs, movedBy, byGuard, why, judgement } = release;
  return {
    namespace,
    id,
    state: releaseStates[release.state - 1] ?? 'WAITING',
    versions: release.versions.map(({ key, version, base }) => ({ key, version, base })),
    ...plainRollout(release.rollout),
    step,
    author,
    comment,
    beganAtMs,
    movedAtMs,
    movedBy,
    byGuard,
    why,
    judgement: judgement ? plainJudgement(judgement) : undefined,
  };
}

export function plainRollout(rollout: RolloutMessage | null): Required<RolloutOptions> {
  const { steps = [], byHand = false, acceptRefusals = 0 } = rollout ?? {};
  return {
    steps: steps.map(({ who, count, percent, by, forMs }) => ({ count, percent, ...who, by, forMs })),
    byHand,
    acceptRefusals,
  };
}

export function rolloutRequest({ steps, byHand, acceptRefusals }: RolloutOptions): RolloutIn {
  const stepOf = ({ services, zones, versions, expressions, ...rest }: ReleaseStep) => ({
    ...rest,
    who: {
      services: services?.slice(),
      zones: zones?.slice(),
      versions: versions?.slice(),
      expressions: expressions?.slice(),
    },
  });
  return { steps: steps?.map(stepOf), byHand, acceptRefusals };
}

function plainJudgement({
  verdict,
  why,
  chosen,
  rest,
  before,
  goodMs,
  atMs,
}: NonNullable<ReleaseMessage['judgement']>): Judgement {
  return {
    verdict: verdicts[verdict - 1] ?? 'UNSURE',
    why,
    chosen: plainCounts(chosen),
    rest: plainCounts(rest),
    ...(before && { before: plainCounts(before) }),
    goodMs,
    atMs,
  };
}

function plainCounts(counts: ConsumerCounts | null): ConsumerCounts {
  return { consumers: 0, failing: 0, unchecked: 0, refused: 0, calls: 0, errors: 0, ...counts };
}
