/** `quorate import --from-zookeeper`. */

import { aclBypassAdvice, aclBypassText } from '../../../base/conditions/cluster.js';
import { keyOfText } from '../../../base/ids.js';
import { readSecretFile } from '../../../client/auth/secret-file.js';
import { parseEndpoint, wantTls } from '../../../client/connection/endpoint-list.js';
import { isPath, isReservedPath } from '../../../core/model/znode-path.js';
import { type CallSettings, printResult, type Servers } from '../../../terminal/call.js';
import { withConnection } from '../../../terminal/connect/member-views.js';
import { asUsage } from '../../../terminal/credentials.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { counted } from '../../../terminal/output/table.js';
import type { Terminal } from '../../../terminal/terminal.js';
import type { Listing } from '../listing.js';
import { ProgressBar } from '../progress.js';
import { TreeCopy } from './tree-copy.js';
import { ZooKeeperServer } from './zookeeper-server.js';

const maxExamples = 5;

export interface ZooKeeperOptions {
  readonly fromZookeeper?: readonly string[];
  readonly zookeeperAuthFile?: string;
  readonly zookeeperSaslFile?: string;
  readonly newZxids?: boolean;
  readonly prefix?: string;
  readonly keepExtra?: boolean;
}

export async function importZooKeeper(
  options: ZooKeeperOptions,
  settings: CallSettings,
  terminal: Terminal,
): Promise<void> {
  const top = keyOfText(options.prefix?.replace(/\/$/, '') || '/');
  if (!isPath(top) || isReservedPath(top))
    throw new CommandError('--prefix takes a path such as /solr, outside /zookeeper and /quorate', CommandExit.USAGE);
  const source = new ZooKeeperServer(
    'ZooKeeper',
    sourceOf(options),
    settings.timeoutMs,
    loginIn(options.zookeeperSaslFile),
  );
  const cluster = new ZooKeeperServer('the cluster', settings, settings.timeoutMs);
  const bar = new ProgressBar(terminal, settings.format !== undefined || !terminal.interactive);
  const copy = new TreeCopy(source, cluster, !options.newZxids, (nodes) =>
    bar.status(`${counted(nodes, 'node')} copied`),
  );
  try {
    await copy.run(top).finally(() => bar.clear());
    await report(copy, options, settings, terminal);
  } finally {
    await Promise.all([source.close(), cluster.close()]);
  }
}

function sourceOf({ fromZookeeper = [], zookeeperAuthFile }: ZooKeeperOptions): Servers {
  return {
    endpoints: fromZookeeper.map((each) => parseEndpoint(each)),
    tls: wantTls(fromZookeeper) ? {} : undefined,
    ...loginIn(zookeeperAuthFile),
  };
}

function loginIn(file: string | undefined): { user: string; password: string } | undefined {
  if (file === undefined) return undefined;
  const [, user, password] = /^([^:]+):(.+)$/.exec(asUsage(() => readSecretFile(file).secret)) ?? [];
  if (!user || !password) throw new CommandError(`${file} must contain one line, name:password`, CommandExit.USAGE);
  return { user, password };
}

async function report(
  copy: TreeCopy,
  options: ZooKeeperOptions,
  settings: CallSettings,
  terminal: Terminal,
): Promise<void> {
  const { differing, hidden, extra, others } = await copy.check();
  const { nodes, ephemeral, foreignAcls, unfit, quotas, restricted, saslUsers } = copy;
  const problems = [
    unfit.count > 0 &&
      `skipped with their subtrees, because they are reserved or exceed a limit: ${examplesOf(unfit)}; for a large node, raise limits.zookeeperRequest`,
    differing.count > 0 &&
      `changed during the import: ${examplesOf(differing)}; stop the clients and run the command again`,
    hidden.count > 0 &&
      `ZooKeeper does not list all children of ${examplesOf(hidden)}: use --zookeeper-auth-file or --zookeeper-sasl-file with a user who can read them`,
    extra.count > 0 &&
      !options.keepExtra &&
      `only in the cluster, and possibly deleted in ZooKeeper since an earlier import: ${examplesOf(extra)}; delete them yourself, or accept them with --keep-extra`,
    nodes > 0 &&
      !copy.isAhead &&
      !options.newZxids &&
      "ZooKeeper's zxids passed the cluster's during the import, as after an election, which breaks fencing tokens; run the command again",
  ].filter((problem) => problem !== false);
  const same = problems.length === 0;
  const listings = Object.entries({
    ephemeral,
    foreignAcls,
    differing,
    unfit,
    hidden,
    extra,
    others,
    quotas,
    restricted,
    saslUsers,
  });
  const onlyHere = others.count + extra.count;
  const document = {
    same,
    nodes,
    zxidsAhead: copy.isAhead,
    ...Object.fromEntries(listings.map(([kind, { count }]) => [kind, count])),
    others: onlyHere,
    names: Object.fromEntries(listings.map(([kind, { names }]) => [kind, names])),
  };
  printResult(terminal, settings.format, document, () =>
    [
      `copied: ${counted(nodes, 'node')}`,
      ...ephemeral.lines(`skipped: ${counted(ephemeral.count, 'ephemeral node')}`),
      ...quotas.lines(`skipped: the quotas of ${counted(quotas.count, 'subtree')}`),
      ...unfit.lines(`skipped: ${counted(unfit.count, 'subtree')} that the cluster cannot store`),
      ...others.lines(`left alone: ${counted(others.count, 'node')} that other clients wrote in the cluster`),
      ...extra.lines(`left alone: ${counted(extra.count, 'node that is', 'nodes that are')} only in the cluster`),
      ...differing.lines(`different: ${counted(differing.count, 'node')}`),
      ...hidden.lines(`incomplete: ${counted(hidden.count, 'node')} with hidden children`),
      ...(same ? [`checked: ${counted(nodes, 'node is', 'nodes are')} equal in ZooKeeper and the cluster`] : []),
    ].join('\n'),
  );
  for (const line of await warningsOf(copy, settings)) terminal.writeError(line);
  if (!same) throw new CommandError(problems.join('. '));
}

async function warningsOf(copy: TreeCopy, settings: CallSettings): Promise<string[]> {
  const { foreignAcls, restricted, saslUsers } = copy;
  const isExposed = restricted.count > 0 && !(await isAuthEnabled(settings));
  return [
    ...foreignAcls.lines(
      `${counted(foreignAcls.count, 'node has', 'nodes have')} ACL entries with a scheme such as x509, which match no client in Quorate`,
    ),
    ...saslUsers.lines(
      'note: ACLs name these SASL users, which each need "quorate user add" and "quorate user sasl-password"',
    ),
    ...(isExposed ? [`warning: ${aclBypassText(restricted.count)}: ${aclBypassAdvice}`] : []),
  ];
}

/** A failure must not hide the import's result, and counts as disabled so that the warning is shown. */
function isAuthEnabled(settings: CallSettings): Promise<boolean> {
  return withConnection(settings, async ({ auth }) => {
    const { enabled } = await auth.whoAmI({ timeoutMs: settings.timeoutMs });
    return enabled;
  }).catch(() => false);
}

function examplesOf({ names, count }: Listing): string {
  const more = count > maxExamples ? ` and ${count - maxExamples} more` : '';
  return names.slice(0, maxExamples).join(', ') + more;
}
