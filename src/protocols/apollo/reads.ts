/** The routes that respond at once: the member list and a namespace's content. */

import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { ConfigVersion } from '../../core/model/config-keys.js';
import type { Consumer } from '../../core/model/consumer.js';
import { need } from '../../core/model/grant.js';
import { isSecret } from '../../core/model/secret.js';
import { checkNamespace, shown } from '../../core/model/validate.js';
import type { HttpCall } from '../../server/http/http-call.js';
import { enteredAt } from '../../server/releases/rank.js';
import { versionFor } from '../../server/releases/served-version.js';
import { storedAppId } from './app-id.js';
import type { Context } from './context.js';
import type { Chain } from './directory.js';
import { releaseReadMs } from './downloads.js';
import { type Format, mediaTypeOf, releaseKeyOf, type Sources } from './formats.js';
import { isAtRoot } from './paths.js';
import { type ApolloRequest, headersOf } from './request.js';
import { hasOpenRelease, keysOf, track, visibleKeys } from './subscription.js';

const json = headersOf('application/json');

/** Public, because clients never sign this request. It needs no quorum, because they wait only a second for it. */
export function onServices(call: HttpCall): void {
  call.require();
  const { namespace = '' } = call.values;
  checkNamespace(namespace);
  const scheme = call.isEncrypted ? 'https' : 'http';
  // Some clients append their paths without a slash, so the URL ends with one, as Apollo's does.
  const base = isAtRoot(call.request) ? '/' : `/apollo/${namespace}/`;
  const services = call.balancer.servingMembers
    .filter(({ clientAddress }) => clientAddress !== '')
    .map(({ name, clientAddress }) => ({
      appName: 'apollo-configservice',
      instanceId: name,
      homepageUrl: `${scheme}://${clientAddress}${base}`,
    }));
  call.reply({ status: 200, headers: json, body: JSON.stringify(services) });
}

export function onConfig(request: ApolloRequest, context: Context): void {
  const { call, app } = request;
  read(request, context, (sources) => {
    const releaseKey = sources ? releaseKeyOf(sources) : 'deleted';
    if (releaseKey === call.query.get('releaseKey')) {
      call.reply({ status: 304, headers: {} });
      return;
    }
    const [owner, folder, file] = sources?.[0].key.split('/') ?? [];
    const ownCluster = file === undefined ? 'default' : folder;
    const cluster = owner === app ? ownCluster : request.cluster;
    const head = JSON.stringify({ appId: request.givenApp, cluster, namespaceName: call.values.name, releaseKey });
    context.contents.serve(call, 'json', sources, (configurations) => {
      request.accessKey.check();
      const body = [Buffer.from(`${head.slice(0, -1)},"configurations":`), configurations, Buffer.from('}')];
      call.reply({ status: 200, headers: json, body });
    });
  });
}

export function onConfigFile(format: Format, request: ApolloRequest, context: Context): void {
  read(request, context, (sources) => {
    // An empty file is not valid in every format.
    if (!sources && format === 'raw') replyNotFound(request);
    else
      context.contents.serve(request.call, format, sources, (body) => {
        request.accessKey.check();
        request.call.reply({ status: 200, headers: headersOf(mediaTypeOf(format, sources)), body });
      });
  });
}

/**
 * The read is linearizable, so the response is never older than a notification from another member.
 * @param found gets undefined for a deleted namespace, which is served as empty: clients keep their values after a 404
 */
function read(request: ApolloRequest, context: Context, found: (sources: Sources | undefined) => void): void {
  const { directory, labels } = context;
  const { call, namespace, app } = request;
  const { name = '' } = call.values;
  const label = call.query.get('label') ?? '';
  const consumer = request.consumer(label);
  call.readAt(undefined, (machine) => {
    request.accessKey.check();
    // The caller was identified before the barrier, so it has to ask again. Any failure but 404 makes a client retry.
    if (storedAppId(machine, namespace, request.givenApp) !== app)
      throw new QuorateError('CHANGE_IN_PROGRESS', `app ${app} was just created or renamed; try again`);
    labels.onRead(request.clientId, label);
    const chains = directory.chains(request, name);
    const [first, ...rest] = chains.flatMap((chain) => firstServed(machine, namespace, consumer, chain) ?? []);
    recordRead(request, context, name, consumer);
    if (!first) {
      const isReadable = (key: string) => call.permissions.allows(need.document('read', namespace, key));
      if (chains.flat().some((key) => wasWithdrawn(machine, namespace, key) && isReadable(key))) found(undefined);
      else replyNotFound(request);
      return;
    }
    const sources: Sources = [first, ...rest];
    call.require(...sources.map((each) => need.document(isSecret(each) ? 'secrets' : 'read', namespace, each.key)));
    found(sources);
  });
}

function replyNotFound({ call, app, namespace }: ApolloRequest): void {
  const body = `app ${app} has no Apollo namespace ${shown(call.values.name ?? '')} in ${namespace}, and no public one has that name\n`;
  call.reply({ status: 404, headers: headersOf('text/plain'), body });
}

/** For a document that is not served: true if it was deleted, or if the release that created it was aborted. */
function wasWithdrawn({ documents, releases }: StateMachine, namespace: string, key: string): boolean {
  if (documents.stableVersion(namespace, key) > 0) return true;
  return documents.lastVersion(namespace, key) > 0 && !releases.openReleaseOf(namespace, key);
}

/** Records the releases that the read delivers, and lists the client if its polls cannot. */
function recordRead(
  request: ApolloRequest,
  { directory, labels, downloads }: Context,
  name: string,
  consumer: Consumer,
): void {
  const { namespace, call } = request;
  if (downloads.onRead(request)) labels.wake(request.gatewayId);
  const isTranslated = downloads.isTranslated(request);
  if (!isTranslated && call.machine.releases.openCount === 0) return;
  const keys = keysOf(request, directory, name);
  let confirmed: number = call.revision;
  for (const key of visibleKeys(request, keys)) {
    const release = call.machine.releases.openReleaseOf(namespace, key);
    const entered = release && enteredAt(release, consumer);
    if (!release || !entered || downloads.hasRead(request, release.id, key)) continue;
    downloads.onCanaryRead(request, release.id, key);
    labels.wake(request.clientId);
    // Only its next read shows that the client has survived this version.
    confirmed = Math.min(confirmed, entered - 1);
  }
  if (!isTranslated) return;
  const ttlMs = limits.consumerGoneMs + (hasOpenRelease(request, keys) ? releaseReadMs : limits.apolloPollMs);
  track(request, name, keys, { consumer, cursor: { revision: confirmed }, ttlMs })?.deliver({
    revision: call.revision,
  });
}

function firstServed(
  machine: StateMachine,
  namespace: string,
  consumer: Consumer,
  chain: Chain,
): ConfigVersion | undefined {
  for (const key of chain) {
    const served = versionFor(machine, { namespace, consumer }, key);
    if (served && !served.deleted) return served;
  }
  return undefined;
}
