/** Extracts member names from a certificate's subject alternative names. */

/** The placeholder for the member name in settings. */
export const memberPlaceholder = '{member}';

export class MemberNames {
  private readonly kind: 'URI' | 'DNS';
  private readonly before: string;
  private readonly after: string;

  /** @param pattern a DNS name containing {member}. If undefined, the URI that `quorate certs` issues is used. */
  constructor(cluster: string, pattern?: string) {
    this.kind = pattern === undefined ? 'URI' : 'DNS';
    const [before = '', after = ''] = (pattern ?? memberUri(cluster, memberPlaceholder)).split(memberPlaceholder);
    this.before = before;
    this.after = after;
  }

  /** @param altNames the certificate's subjectAltName string from Node.js, if it has one */
  in(altNames: string | undefined): readonly string[] {
    return alternativeNames(altNames ?? '').flatMap(({ kind, value }) => {
      const isOurs = kind === this.kind && value.startsWith(this.before) && value.endsWith(this.after);
      const name = isOurs ? value.slice(this.before.length, value.length - this.after.length) : '';
      // A wildcard does not identify a member.
      return /^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(name) ? [name] : [];
    });
  }

  /** Describes the subject alternative name that a member's certificate needs, for error messages. */
  expected(member: string): string {
    return `${this.kind} ${this.before}${member}${this.after}`;
  }
}

/** The member's SPIFFE ID: https://github.com/spiffe/spiffe/blob/main/standards/SPIFFE-ID.md */
export function memberUri(cluster: string, member: string): string {
  return `${clusterUri(cluster)}/member/${member}`;
}

export function clusterUri(cluster: string): string {
  return `spiffe://${cluster}`;
}

/** Node.js quotes values that could otherwise be read as several names. */
const entry = /(?:^|, )([^:,]+):((?:"(?:[^"\\]|\\.)*"|[^,"])*)/g;

function alternativeNames(text: string): { readonly kind: string; readonly value: string }[] {
  return [...text.matchAll(entry)].map(([, kind = '', value = '']) => ({ kind, value }));
}
