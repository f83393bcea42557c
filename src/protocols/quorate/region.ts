/** `quorate.v1.RegionService`. */
import { evacuationSteps } from '../../core/model/evacuation.js';
import { need } from '../../core/model/grant.js';
import { grantFor, parsePattern } from '../../core/model/service-pattern.js';
import {
  checkLabel,
  checkNamespace,
  checkRequestId,
  checkRevision,
  checkServiceName,
  invalidField,
} from '../../core/model/validate.js';
import { headerOf } from '../../server/call/header.js';
import type { UnaryCall } from '../../server/call/unary-call.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import { withCaches } from '../../server/registry/drain-query.js';
import {
  type AwaitDrainRequest,
  type DrainResponseIn,
  type GetRegionRequest,
  type GetRegionResponseIn,
  regionService,
  type SetEvacuationRequest,
  type SetEvacuationResponseIn,
} from '../../wire/proto/gen/quorate.js';
import { awaitSubscribers, checkWait, drainResponse } from './drain.js';

/** The limit per request, and that of one namespace's stored evacuations, which no quota rejects. */
const maxPatterns = 256;

export function serveRegion(table: Handlers): void {
  table.unary(regionService.getRegion, onGetRegion);
  table.unary(regionService.setEvacuation, onSetEvacuation);
  table.unary(regionService.awaitDrain, onAwaitDrain);
}

function onGetRegion({ withServices }: GetRegionRequest, call: UnaryCall<GetRegionResponseIn>): void {
  call.require(need.some(need.services('read')));
  const isShown = (text: string): boolean => {
    const pattern = parsePattern(text);
    return pattern !== undefined && call.permissions.allows(need.some(grantFor('read', pattern)));
  };
  // Two regions that evacuate at once rely on a linearizable read to see each other's requests.
  call.readAt(undefined, ({ revision }) => {
    const { machine } = call;
    const evacuations = [...machine.evacuations.values()]
      .filter(({ pattern }) => isShown(pattern))
      .map((each) => ({ ...each, excluded: each.excluded.filter(isShown) }))
      .sort((a, b) => (a.pattern < b.pattern ? -1 : 1));
    const services = withServices ? machine.servicesAcrossRegions().filter(isShown) : [];
    call.reply({ header: headerOf(call.replica, revision), evacuations, services });
  });
}

export function onSetEvacuation(request: SetEvacuationRequest, call: UnaryCall<SetEvacuationResponseIn>): void {
  const { region, reason, requestId } = request;
  const step = evacuationSteps.find((each) => each === request.step);
  if (!step) throw invalidField('step', `must be one of ${evacuationSteps.join(', ')}`);
  const patterns = checkPatterns(request.patterns, 'patterns');
  const excluded = checkPatterns(request.excluded, 'excluded');
  if (patterns.length === 0) throw invalidField('patterns', 'must not be empty');
  if (step === 'request' || region !== '') checkServiceName(region, 'region');
  const revision = checkRevision(request.revision, 'revision');
  checkLabel(request.operatorName, 'operator_name');
  checkLabel(reason, 'reason');
  checkRequestId(requestId);
  for (const pattern of patterns.flatMap((each) => parsePattern(each) ?? [])) call.require(grantFor('manage', pattern));
  if (step === 'request') checkRoom(patterns, call.machine.evacuations.keys());
  const operatorName = call.caller.userName ?? request.operatorName;
  const command = { kind: 'setEvacuation', step, patterns, excluded, region, revision, operatorName, reason } as const;
  call.executeAndReply(command, requestId, 'ok', (_result, header) => ({ header }));
}

function checkPatterns(texts: readonly string[], field: string): string[] {
  if (texts.length > maxPatterns || !texts.every(parsePattern))
    throw invalidField(field, `must be at most ${maxPatterns} patterns such as prod/pay, prod/pay* or prod/*`);
  return [...new Set(texts)];
}

function checkRoom(patterns: readonly string[], stored: Iterable<string>): void {
  const all = [...new Set([...patterns, ...stored])];
  for (const prefix of new Set(patterns.map((each) => each.slice(0, each.indexOf('/') + 1))))
    if (all.filter((each) => each.startsWith(prefix)).length > maxPatterns)
      throw invalidField('patterns', `would exceed ${maxPatterns} evacuations under ${prefix}: use prefixes`);
}

function onAwaitDrain(request: AwaitDrainRequest, call: UnaryCall<DrainResponseIn>): void {
  const { namespace, service, sinceMs } = request;
  checkNamespace(namespace);
  checkServiceName(service, 'service');
  const revision = checkRevision(request.revision, 'revision');
  const waitMs = checkWait(request.waitMs);
  call.require(need.service('manage', namespace, service));
  call.readAt(undefined, () => {
    if (revision > call.machine.revision) throw invalidField('revision', 'is in the future');
    const query = withCaches(call.machine, { namespace, service, revision }, sinceMs > 0 ? Date.now() - sinceMs : 0);
    awaitSubscribers(call, query, waitMs, (progress) => drainResponse(call, progress));
  });
}
