/** Canonicalizes JSON gateway responses so that gateways with the same behavior compare equal. */
import { type GatewayCall, gatewayCalls } from './gateway-calls.js';
import type { Transcript } from './recorded.js';
import type { Store } from './store.js';

/** Fields that are compared only for presence and JSON type. */
const masked = new Set([
  ...['cluster_id', 'member_id', 'raft_term', 'leader', 'dbSize', 'dbSizeInUse', 'raftIndex', 'raftTerm', 'hash'],
  ...['raftAppliedIndex', 'dbSizeQuota', 'peerURLs', 'clientURLs', 'name'],
]);

export async function gatewayResponses({ endpoints: [endpoint = ''] }: Store): Promise<Transcript<string[]>> {
  const transcript: Transcript<string[]> = [];
  for (const call of gatewayCalls) transcript.push([`${call.path} ${call.body}`, await responseTo(endpoint, call)]);
  return transcript;
}

async function responseTo(endpoint: string, { method = 'POST', path, body }: GatewayCall): Promise<string[]> {
  const response = await fetch(`http://${endpoint}${path}`, {
    method,
    ...(method === 'GET' ? {} : { body, headers: { 'content-type': 'application/json' } }),
  });
  // The body of a plain 404 page is not part of the API.
  const text = response.status === 404 && !isJson(response) ? '' : await response.text();
  return [`HTTP ${response.status}`, ...text.split('\n').flatMap(linesOf).filter(isCompared).sort()];
}

/** Excludes the `error` field, which Quorate keeps for etcd 3.5 clients, and the wording of parse errors. */
function isCompared(line: string): boolean {
  return !/^\/error "|^\/message "(?:proto:|json:|illegal base64|invalid character)/.test(line);
}

function isJson({ headers }: Response): boolean {
  return headers.get('content-type')?.startsWith('application/json') ?? false;
}

function linesOf(line: string): string[] {
  if (line === '') return [];
  try {
    return leaves(JSON.parse(line) as unknown, '');
  } catch {
    return [line];
  }
}

function leaves(value: unknown, path: string): string[] {
  if (typeof value !== 'object' || value === null) return [`${path} ${JSON.stringify(value)}`];
  if (!Array.isArray(value) && Object.keys(value).length === 0) return [`${path} {}`];
  return Object.entries(value).flatMap(([name, field]: [string, unknown]) => {
    const here = `${path}/${name}`;
    if (masked.has(name)) return [`${here} ${typeof field}`];
    // Mask member IDs. Lease IDs are chosen by the requests and can be compared.
    if (name === 'ID' && path.includes('member')) return [`${here} ${typeof field}`];
    return leaves(field, here);
  });
}
