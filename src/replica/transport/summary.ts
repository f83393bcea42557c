/** A member's description of itself in the handshake. If two clusters meet, it lets each side describe the other. */
import { limits } from '../../base/limits.js';
import { parseAddress } from '../../base/settings/address.js';
import type { Metadata } from '../../net/grpc/call.js';

export interface Summary {
  readonly name: string;
  readonly clientAddress: string;
  /** The names in its membership. */
  readonly members: readonly string[];
  /** The IDs in its membership. A member that has joined has another ID than the one that its name gives. */
  readonly memberIds?: readonly number[];
  readonly learners?: readonly string[];
  readonly revision: number;
  readonly hasQuorum: boolean;
  readonly isRestored: boolean;
  readonly restoreId?: number | undefined;
}

const SUMMARY = 'quorate-summary';
/** The other side prints these texts, also as part of a command. */
const plainWord = /^[\w.:[\]-]{1,300}$/;

export function summaryMetadata(summary: Summary | undefined): Record<string, string> {
  return summary ? { [SUMMARY]: encodeURIComponent(JSON.stringify(summary)) } : {};
}

/** Returns undefined if there is none, or if it is malformed. */
export function parseSummary(metadata: Metadata): Summary | undefined {
  const { name, clientAddress, members, revision, hasQuorum, isRestored, memberIds, learners, restoreId } =
    fieldsIn(metadata);
  if (!isWord(name) || !isWord(clientAddress) || !parseAddress(clientAddress)) return undefined;
  if (!Array.isArray(members) || typeof revision !== 'number') return undefined;
  const names = members.slice(0, limits.members).filter(isWord);
  return {
    name,
    clientAddress,
    members: names,
    revision,
    hasQuorum: hasQuorum === true,
    isRestored: isRestored === true,
    ...(Array.isArray(memberIds) && { memberIds: memberIds.slice(0, limits.members).filter(isId) }),
    ...(Array.isArray(learners) && { learners: learners.slice(0, limits.members).filter(isWord) }),
    ...(isId(restoreId) && { restoreId }),
  };
}

function fieldsIn(metadata: Metadata): Record<string, unknown> {
  const [text] = metadata.get(SUMMARY);
  try {
    return typeof text === 'string' ? { ...JSON.parse(decodeURIComponent(text)) } : {};
  } catch {
    return {};
  }
}

function isId(value: unknown): value is number {
  return Number.isSafeInteger(value);
}

function isWord(value: unknown): value is string {
  return typeof value === 'string' && plainWord.test(value);
}
