/** Which members a certificate speaks for. */

/** Stands for the name of a member in a pattern of the settings. */
export const memberPlaceholder = '{member}';

export class MemberNames {
  private readonly kind: 'URI' | 'DNS';
  private readonly before: string;
  private readonly after: string;

  /** @param pattern of a DNS name with {member} in it; undefined: the URI that `quorate certs` gives to members */
  constructor(cluster: string, pattern?: string) {
    this.kind = pattern === undefined ? 'URI' : 'DNS';
    const [before = '', after = ''] = (pattern ?? memberUri(cluster, memberPlaceholder)).split(memberPlaceholder);
    this.before = before;
    this.after = after;
  }

  /** @param altNames of a certificate, as Node.js writes them; undefined: it has none */
  in(altNames: string | undefined): readonly string[] {
    return alternativeNames(altNames ?? '').flatMap(({ kind, value }) => {
      const isOurs = kind === this.kind && value.startsWith(this.before) && value.endsWith(this.after);
      const name = isOurs ? value.slice(this.before.length, value.length - this.after.length) : '';
      // A wildcard is nobody's name.
      return /^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(name) ? [name] : [];
    });
  }

  /** What the certificate of a member must have, for people. */
  wanted(member: string): string {
    return `${this.kind} ${this.before}${member}${this.after}`;
  }
}

/** As SPIFFE names workloads: https://github.com/spiffe/spiffe/blob/main/standards/SPIFFE-ID.md */
export function memberUri(cluster: string, member: string): string {
  return `${clusterUri(cluster)}/member/${member}`;
}

export function clusterUri(cluster: string): string {
  return `spiffe://${cluster}`;
}

/** Node.js puts values in quotes that could be taken for more than one name. */
const entry = /(?:^|, )([^:,]+):((?:"(?:[^"\\]|\\.)*"|[^,"])*)/g;

function alternativeNames(text: string): { readonly kind: string; readonly value: string }[] {
  return [...text.matchAll(entry)].map(([, kind = '', value = '']) => ({ kind, value }));
}
