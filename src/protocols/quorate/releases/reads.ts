/** Read permission on any one of a release's documents allows reading the release. Unreadable documents are omitted. */

import { limits } from '../../../base/limits.js';
import { releaseNotFound } from '../../../core/machine/commands/release-move.js';
import { asError } from '../../../core/machine/failure.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import type { GroupSample, Sample } from '../../../core/model/analysis-history.js';
import { need } from '../../../core/model/grant.js';
import { displayText } from '../../../core/model/messages/display.js';
import { quoteOf, withoutQuote } from '../../../core/model/messages/message.js';
import type { AnalysisResult, ConsumerCounts } from '../../../core/model/releases/analysis.js';
import {
  currentStep,
  isOpen,
  isSuspended,
  type Release,
  type ReleasedVersion,
} from '../../../core/model/releases/release.js';
import { checkConfigKey, checkLimit, checkNamespace, checkNotNegative } from '../../../core/model/validate.js';
import type { Access } from '../../../server/call/access.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { rolloutMessage } from '../../../validation/rollout.js';
import { _quorate_v1_Judgement_Verdict as Verdict } from '../../../wire/proto/gen/quorate/v1/Judgement.js';
import { _quorate_v1_Release_State as State } from '../../../wire/proto/gen/quorate/v1/Release.js';
import type {
  AnalysisSampleIn,
  GetReleaseRequest,
  GetReleaseResponseIn,
  GroupSampleIn,
  ListReleasesRequest,
  ListReleasesResponseIn,
  ReleaseIn,
} from '../../../wire/proto/gen/quorate.js';

export function onGetRelease({ namespace, id, read }: GetReleaseRequest, call: UnaryCall<GetReleaseResponseIn>): void {
  checkNamespace(namespace);
  checkNotNegative(id, 'id');
  call.require(need.some(need.documents('read', namespace, '')));
  call.read(read, ({ revision }) =>
    call.reply({
      header: headerOf(call.replica, revision),
      release: releaseMessage(call, requireRelease(call, namespace, id)),
    }),
  );
}

export function onListReleases(request: ListReleasesRequest, call: UnaryCall<ListReleasesResponseIn>): void {
  const { namespace, key } = request;
  const isClusterWide = namespace === '' && key === '' && request.open;
  if (!isClusterWide) checkNamespace(namespace);
  if (key !== '') checkConfigKey(key);
  checkNotNegative(request.beforeId, 'before_id');
  const limit = checkLimit(request.limit, 'limit', limits.releasesPerPage, limits.releasesPerPage);
  if (isClusterWide) call.require(need.status);
  else
    call.require(key === '' ? need.some(need.documents('read', namespace, '')) : need.document('read', namespace, key));
  call.read(request.read, (machine) => {
    const header = headerOf(call.replica, machine.revision);
    const ids = idsFor(machine, request, limit + 1);
    const releases: ReleaseIn[] = [];
    let seen = 0;
    let bytes = 0;
    call.inTurns((current) => {
      const id = ids[seen++] ?? 0;
      const release = isClusterWide
        ? current.releases.open().find((each) => each.id === id)
        : current.releases.get(namespace, id);
      if (release && readable(call, release).length > 0 && (!request.open || isOpen(release))) {
        releases.push(releaseMessage(call, release));
        bytes += Buffer.byteLength(JSON.stringify(release));
      }
      const done = seen >= Math.min(limit, ids.length) || bytes >= limits.pageBytes;
      if (done) call.reply({ header, releases, nextBeforeId: seen < ids.length ? id : 0 });
      return done;
    });
  });
}

function idsFor({ releases, revision }: StateMachine, request: ListReleasesRequest, max: number): readonly number[] {
  const { namespace, key, open } = request;
  const before = Math.min(request.beforeId || Number.POSITIVE_INFINITY, revision + 1);
  if (key === '' && !open) return releases.idsBefore(namespace, before, max);
  const ids =
    key === ''
      ? releases
          .open(namespace || undefined)
          .map(({ id }) => id)
          .reverse()
      : releases.idsOf(namespace, key);
  return ids.filter((id) => id < before);
}

/** @throws QuorateError RELEASE_NOT_FOUND, also if the caller cannot read any of the release's documents */
export function requireRelease(call: Access, namespace: string, id: number): Release {
  const release = call.machine.releases.get(namespace, id);
  if (!release || readable(call, release).length === 0) throw asError(releaseNotFound(namespace, id));
  return release;
}

export function releaseMessage(call: Access, release: Release): ReleaseIn {
  const judgement = call.machine.releases.analysisResultOf(release);
  const isCurrentStep = judgement?.movedAt === release.movedAt;
  const versions = readable(call, release);
  const isComplete = versions.length === release.versions.length;
  const redact = (reason: string) => visibleExplanation(call, release, reason);
  return {
    ...release,
    why: release.byGuard ? redact(release.why) : release.why,
    state: State[release.state],
    versions,
    rollout: rolloutMessage(release),
    step: currentStep(release) + 1,
    suspended: isSuspended(release),
    judgement: judgement && {
      ...judgement,
      why: redact(judgement.why),
      detail: visibleQuote(call, release, judgement.why),
      before: baselineCounts(judgement),
      canaries: isComplete ? judgement.canaries?.slice() : [],
      services: isComplete
        ? judgement.services?.map((each) => ({
            ...each,
            evidence: [...each.evidence],
            outcomes: each.outcomes?.slice(),
          }))
        : [],
      history: judgement.history?.map(sampleMessage),
      verdict: Verdict[judgement.verdict],
      goodMs: isCurrentStep ? judgement.goodMs : 0,
    },
  };
}

function sampleMessage([atMs, canaries, control, values, phase]: Sample): AnalysisSampleIn {
  return {
    atMs,
    canaries: groupMessage(canaries),
    control: groupMessage(control),
    values: values.map((each) => each ?? Number.NaN),
    ...(phase && { step: phase[0] + 1, suspended: phase[1] }),
  };
}

function groupMessage([consumers, failing, errors, outcomes]: GroupSample): GroupSampleIn {
  const [failed, refused, hung, p50Ms, p90Ms] = [errors, ...(outcomes ?? [])].map((each) =>
    each < 0 ? undefined : each,
  );
  const [errorRate, refusedRate, hungRate] = [failed, refused, hung].map((perMille) => perMille && perMille / 1_000);
  return { consumers, failing, errorRate, refusedRate, hungRate, p50Ms, p90Ms };
}

function baselineCounts({ chosen, rest, baseline }: AnalysisResult): ConsumerCounts | undefined {
  if (!baseline || rest.consumers > 0) return undefined;
  const { chosenFailing: failing, calls, errors } = baseline;
  return { consumers: chosen.consumers, failing, unchecked: 0, refused: 0, calls, errors };
}

/**
 * An analysis explanation may quote any document version in the release. The quote is removed unless the caller can
 * read all of those versions and none has been redacted.
 */
export function visibleExplanation(call: Access, release: Release, stored: string): string {
  const redacted = withoutQuote(stored);
  return displayText(redacted !== stored && mayQuote(call, release) ? stored : redacted);
}

function visibleQuote(call: Access, release: Release, stored: string): string {
  const quote = quoteOf(stored);
  return quote !== '' && mayQuote(call, release) ? quote : '';
}

function mayQuote(call: Access, release: Release): boolean {
  const { namespace, versions } = release;
  if (readable(call, release).length < versions.length) return false;
  return !versions.some(({ key, version }) => call.machine.configVersion(namespace, key, version)?.forgotten);
}

export function readable({ permissions }: Access, { namespace, versions }: Release): ReleasedVersion[] {
  return versions.filter(({ key }) => permissions.allows(need.document('read', namespace, key)));
}
