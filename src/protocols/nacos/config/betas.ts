/** A beta is a manual release of one document to the consumers whose `ip` label is listed. */
import { isHost } from '../../../base/settings/address.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { type DocumentName, fullName } from '../../../core/model/config-keys.js';
import { metadataFilter } from '../../../core/model/expression.js';
import { need } from '../../../core/model/grant.js';
import type { VersionLabel } from '../../../core/model/publication.js';
import { NO_RANK, type Release, type Step } from '../../../core/model/releases/release.js';
import type { Call } from '../../../server/call/call.js';
import { publish } from '../../../server/config/publish.js';
import type { PublishRequest } from '../../../server/config/publish-request.js';
import { clusterConsumers } from '../../../server/peer-query/cluster-consumers.js';
import { planRelease } from '../../../server/releases/plan.js';
import { ErrorCode, invalid, nacosError } from '../errors.js';

/** @throws QuorateError if the list is invalid or too long */
export function betaStep(betaIps: string): Step {
  const ips = betaIps.split(',', 1_000).flatMap((each) => each.trim() || []);
  if (ips.length === 0 || !ips.every(isHost)) throw invalid('betaIps must be a comma-separated list of IP addresses');
  const expression = `ip in (${ips.join(',')})`;
  metadataFilter(expression, 'betaIps');
  const who = { services: [], zones: [], versions: [], expressions: [expression] };
  return { who, count: 0, percent: 0, by: '', forMs: 0 };
}

/** Returns the document's open release and its addresses, if that release is a beta. */
export function betaOf({ releases }: StateMachine, { namespace, key }: DocumentName) {
  const release = releases.openReleaseOf(namespace, key);
  const betaIps = release && betaIpsOf(release, key);
  return release && betaIps !== undefined ? { release, betaIps } : undefined;
}

function betaIpsOf({ guard: analysis, steps, versions }: Release, key: string): string | undefined {
  const expressions = steps.flatMap(({ who }) => who.expressions);
  const isOnlyDocument = versions.every((each) => each.derived || each.key === key);
  if (analysis || steps.length !== 1 || expressions.length !== 1 || !isOnlyDocument) return undefined;
  return /^ip in \((.*)\)$/.exec(expressions[0] ?? '')?.[1];
}

/** Replaces an earlier beta, as in Nacos, but no other release. */
export async function startBeta<Res>(
  call: Call<Res>,
  name: DocumentName,
  publication: PublishRequest & VersionLabel,
  step: Step,
): Promise<void> {
  const { plan } = await planRelease(call, clusterConsumers(call.replica), [name], { steps: [step], guard: undefined });
  const replace = betaOf(call.machine, name) && true;
  await publish(call, { kind: 'releaseBegin', ...publication, replace, plan }, '');
}

/** Aborts the beta. Succeeds also if there is none. */
export function stopBeta<Res>(call: Call<Res>, name: DocumentName, label: VersionLabel, response: Res): void {
  const { namespace, key } = name;
  call.require(need.document('write', namespace, key));
  call.readAt(undefined, (machine) => {
    const id = machine.releases.openReleaseOf(namespace, key)?.id;
    if (id === undefined) {
      call.reply(response);
      return;
    }
    if (!betaOf(machine, name))
      throw nacosError(
        ErrorCode.failed,
        `release ${id} of ${fullName(name)} is not a beta; use "quorate config abort"`,
      );
    const { author, comment } = label;
    const move = { namespace, id, move: 'BACK', ifStep: 0, limit: NO_RANK, author, comment } as const;
    call.executeOrFail({ kind: 'releaseMove', ...move }, '', 'configPublish', () => call.reply(response));
  });
}
