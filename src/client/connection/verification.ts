/**
 * Decides what a connection must show before it gets a call. A learned address must lead to the client's cluster. If
 * `https://` is forgotten, a member rejects the first request, but its credentials have crossed the network by then. So
 * they go in plain text beyond loopback only after a response that does not demand TLS.
 */
import { plainTextRejection } from '../../base/errors.js';
import { localStatus, type SentMetadata } from '../../net/grpc/call-headers.js';
import { INTERNAL, UNAVAILABLE } from '../../net/grpc/status.js';
import { authService, clusterService, type ResponseHeader } from '../../wire/proto/gen/quorate.js';
import { type CallFailure, failureOf } from '../errors.js';
import { clusterOf, type KnownCluster, otherClusterText } from './known-cluster.js';

export interface Call {
  readonly path: string;
  readonly metadata: SentMetadata;
  /** True if no other member can take the call. */
  readonly isPinned?: boolean | undefined;
}

export interface ProbeResult {
  readonly failure?: CallFailure | undefined;
  readonly header?: ResponseHeader | undefined;
}

/** These requests may hold a password or a JWT. */
const authPaths = new Set(Object.values(authService).map(({ path }) => path));
authPaths.delete(authService.logout.path);

export class Verification {
  /**
   * @param isExposed true if the connections use no TLS, and may leave this host
   * @param expected returns the cluster to find at the address, or undefined if any will do
   */
  constructor(
    private readonly isExposed: boolean,
    private readonly expected: () => KnownCluster | undefined,
  ) {}

  appliesTo({ path, metadata }: Call): boolean {
    return this.expected() !== undefined || (this.isExposed && ('authorization' in metadata || authPaths.has(path)));
  }

  /** Returns the failure of a call that must not follow this probe. */
  rejectionOf({ failure, header }: ProbeResult, call?: Call): CallFailure | undefined {
    const expected = this.expected();
    // Operators must be able to see a member that has lost its data.
    const isStatus = call?.isPinned && call.path === clusterService.status.path;
    if (!failure) {
      const verdict = expected?.verdictOn(header ? clusterOf(header) : '') ?? 'same';
      if (verdict === 'other') return unavailable(otherClusterText);
      return verdict === 'same' || isStatus ? undefined : unavailable("the member does not have the cluster's data");
    }
    const { code, details, metadata } = failure;
    const { reason } = failureOf(failure, '').error;
    // Transports report INTERNAL too.
    const isResponse = reason !== 'UNREACHABLE' && !(reason === 'UNKNOWN' && code === INTERNAL);
    if (!expected && isResponse && !details.includes(plainTextRejection)) return undefined;
    if (isStatus && (reason === 'MEMBER_STARTING' || reason === 'MEMBER_DIFFERS')) return undefined;
    // Whatever a learned address says, a call that is not pinned continues on another member.
    return call?.isPinned || !expected ? { code, details, metadata, isUnsent: true } : unavailable(details);
  }
}

function unavailable(details: string): CallFailure {
  return { ...localStatus(UNAVAILABLE, details), isUnsent: true };
}
