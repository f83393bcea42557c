/** `quorate import --from-zookeeper`. */

import { keyOfText } from '../../../base/ids.js';
import { parseEndpoint, wantTls } from '../../../client/endpoint-list.js';
import { readSecretFile } from '../../../client/secret-file.js';
import { isPath, isReservedPath } from '../../../core/model/znode-path.js';
import { type CallSettings, printResult, type Servers } from '../../call.js';
import { asUsage } from '../../credentials.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { counted } from '../../table.js';
import type { Terminal } from '../../terminal.js';
import type { Listing } from '../listing.js';
import { ProgressBar } from '../progress.js';
import { TreeCopy } from './tree-copy.js';
import { ZooKeeperServer } from './zookeeper-server.js';

const maxExamples = 5;

export interface ZooKeeperOptions {
  readonly fromZookeeper?: readonly string[];
  readonly zookeeperAuthFile?: string;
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
  const source = new ZooKeeperServer('ZooKeeper', sourceOf(options), settings.timeoutMs);
  const cluster = new ZooKeeperServer('the cluster', settings, settings.timeoutMs);
  const bar = new ProgressBar(terminal, settings.format !== undefined || !terminal.interactive);
  const copy = new TreeCopy(source, cluster, (nodes) => bar.status(`${counted(nodes, 'node')} copied`));
  try {
    await copy.run(top).finally(() => bar.clear());
    await report(copy, options.keepExtra === true, settings, terminal);
  } finally {
    await Promise.all([source.close(), cluster.close()]);
  }
}

function sourceOf({ fromZookeeper = [], zookeeperAuthFile: file }: ZooKeeperOptions): Servers {
  const servers = {
    endpoints: fromZookeeper.map((each) => parseEndpoint(each)),
    tls: wantTls(fromZookeeper) ? {} : undefined,
  };
  if (file === undefined) return servers;
  const [, user, password] = /^([^:]+):(.+)$/.exec(asUsage(() => readSecretFile(file).secret)) ?? [];
  if (!user) throw new CommandError(`${file} must contain one line, name:password`, CommandExit.USAGE);
  return { ...servers, user, password };
}

async function report(copy: TreeCopy, keepExtra: boolean, { format }: CallSettings, terminal: Terminal): Promise<void> {
  const { differing, hidden, extra, others } = await copy.check();
  const { nodes, ephemeral, foreignAcls, unfit, quotas } = copy;
  const problems = [
    unfit.count > 0 &&
      `skipped with their subtrees, because they are reserved or exceed a limit: ${examplesOf(unfit)}; for a large node, raise limits.zookeeperRequest`,
    differing.count > 0 &&
      `changed during the import: ${examplesOf(differing)}; stop the clients and run the command again`,
    hidden.count > 0 &&
      `ZooKeeper does not list all children of ${examplesOf(hidden)}: use --zookeeper-auth-file with a user who can read them`,
    extra.count > 0 &&
      !keepExtra &&
      `only in the cluster, and possibly deleted in ZooKeeper since an earlier import: ${examplesOf(extra)}; delete them yourself, or accept them with --keep-extra`,
  ].filter((problem) => problem !== false);
  const same = problems.length === 0;
  const listings = Object.entries({ ephemeral, foreignAcls, differing, unfit, hidden, extra, others, quotas });
  const onlyHere = others.count + extra.count;
  const document = {
    same,
    nodes,
    ...Object.fromEntries(listings.map(([kind, { count }]) => [kind, count])),
    others: onlyHere,
    names: Object.fromEntries(listings.map(([kind, { names }]) => [kind, names])),
  };
  printResult(terminal, format, document, () =>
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
  const aclWarning = `${counted(foreignAcls.count, 'node has', 'nodes have')} ACL entries with a scheme such as sasl or x509, which match no client in Quorate`;
  for (const line of foreignAcls.lines(aclWarning)) terminal.writeError(line);
  if (!same) throw new CommandError(problems.join('. '));
}

function examplesOf({ names, count }: Listing): string {
  const more = count > maxExamples ? ` and ${count - maxExamples} more` : '';
  return names.slice(0, maxExamples).join(', ') + more;
}
