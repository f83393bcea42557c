/** Masks store-specific parts of etcdctl's output: IDs, sizes, hashes, times, addresses and versions. */
import type { Output } from './etcdctl.js';

/** Fields that are compared only for presence. */
const masked = new Set([
  ...['cluster_id', 'member_id', 'raft_term', 'ClusterID', 'MemberID', 'RaftTerm', 'Endpoint'],
  ...['leader', 'dbSize', 'dbSizeQuota', 'dbSizeInUse', 'raftIndex', 'raftTerm', 'raftAppliedIndex', 'hash'],
  ...['Leader', 'DBSize', 'DBSizeQuota', 'DBSizeInUse', 'RaftIndex', 'RaftAppliedIndex', 'Hash', 'Version'],
  ...['ID', 'id', 'lease', 'Lease', 'LeaseID', 'ttl', 'peerURLs', 'clientURLs', 'PeerURL', 'ClientURL', 'took'],
]);

const texts: readonly (readonly [RegExp, string])[] = [
  [/127\.0\.0\.1:\d+/g, '<address>'],
  [/\b[0-9a-f]{8,16}\b/g, '<id>'],
  // Some commands pad IDs to 16 characters.
  [/ +<id>/g, ' <id>'],
  [/\b3\.\d+\.\d+\b/g, '<version>'],
  [/\b\d+(\.\d+)? (B|[kMG]B)\b/g, '<size>'],
  [/\b\d+(\.\d+)?(ns|µs|Âµs|ms|s)\b/g, '<time>'],
  [/remaining\(<time>\)/g, 'remaining(<time>)'],
];

/**
 * Commands whose output order is arbitrary: members are sorted by ID, any of them may be the leader, and lease keys are
 * unordered.
 */
const inAnyOrder = new Set(['endpoint', 'member', 'lease']);

/** Returns output lines that are equal for stores with the same behavior. */
export function maskedLines(
  { stdout, stderr, exitCode }: Output,
  words: readonly string[],
  directory: string,
): string[] {
  // The verdict of `check` depends on the host. Compare only that there is a verdict and that no request fails.
  if (words[0] === 'check') return (stdout + stderr).match(/Throughput|too many errors|^Error.*/gm) ?? [];
  const errors = stderr.split('\n').filter((line) => /^(Error|error)/.test(line));
  // Drop the usage text that follows an invalid option.
  const [response = ''] = stdout.split(/^NAME:$/m);
  const lines = [...response.split('\n'), ...errors]
    .filter((line) => line.trim() !== '')
    .flatMap((line) => maskLine(line.replaceAll(directory, '<directory>'), words));
  return [`exit code ${exitCode}`, ...(inAnyOrder.has(words[0] ?? '') ? lines.sort() : lines)];
}

function maskLine(line: string, words: readonly string[]): string[] {
  if (line.startsWith('{') || line.startsWith('[')) return maskJson(line, inAnyOrder.has(words[0] ?? ''));
  const [, name, value] = /^"(\w+)" : ?(.*)$/.exec(line) ?? [];
  // The remaining TTL, which is also masked in the other output formats.
  if (name === 'TTL' && words[1] === 'timetolive') return [`TTL: ${presence(value)}`];
  if (name !== undefined) return [`${name}: ${masked.has(name) ? presence(value ?? '') : maskText(value ?? '')}`];
  if (words[0] === 'endpoint' && words[1] === 'status' && line.includes(', ')) return [maskStatus(line, words)];
  if (words[0] === 'endpoint' && words[1] === 'hashkv') return [maskColumns(line, [1])];
  // Members are listed in ID order, which differs between stores.
  const [, before, members] = /^(ETCD_INITIAL_CLUSTER=")(.*)"$/.exec(line) ?? [];
  if (members !== undefined) return [maskText(`${before}${members.split(',').sort().join(',')}"`)];
  return [maskText(line)];
}

function maskJson(line: string, anyOrder: boolean): string[] {
  try {
    const lines = leaves(JSON.parse(line) as unknown, '');
    return (anyOrder ? lines.map((leaf) => leaf.replaceAll(/\[\d+\]/g, '[]')) : lines).sort();
  } catch {
    return [maskText(line)];
  }
}

/** Flattens JSON to one line per value. Numbers too large for a double are IDs and are masked. */
function leaves(value: unknown, path: string): string[] {
  if (Array.isArray(value)) return value.flatMap((item: unknown, i) => leaves(item, `${path}[${i}]`));
  if (typeof value === 'object' && value !== null)
    return Object.entries(value).flatMap(([name, field]) =>
      masked.has(name) || (name === 'version' && typeof field === 'string')
        ? [`${path}.${name}: ${presence(field)}`]
        : leaves(field, `${path}.${name}`),
    );
  return [`${path}: ${typeof value === 'string' ? maskText(value) : String(value)}`];
}

function presence(value: unknown): string {
  return value === 0 || value === '0' || value === '' ? String(value) : '<set>';
}

/** Masks `endpoint status`. Its columns depend on the etcdctl version, and any queried member may be the leader. */
function maskStatus(line: string, words: readonly string[]): string {
  const text = maskText(line).replace(/\d+/g, '<number>');
  return words.some((word) => word.startsWith('--endpoints=')) ? text.replace(/true|false/, '<leads>') : text;
}

function maskColumns(line: string, columns: readonly number[]): string {
  return maskText(
    line
      .split(', ')
      .map((column, i) => (columns.includes(i) ? `<${i}>` : column))
      .join(', '),
  );
}

function maskText(text: string): string {
  return texts
    .reduce((masking, [pattern, by]) => masking.replaceAll(pattern, by), text)
    .replace(/(?<=attached keys\(\[)[^\]]+/, (keys) => keys.split(' ').sort().join(' '));
}
