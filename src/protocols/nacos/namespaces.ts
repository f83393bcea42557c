import { escapeNacosName, unescapeNacosName } from '../../core/model/nacos-names.js';
import { checkNamespace } from '../../core/model/validate.js';
import { invalid } from './errors.js';

export interface NacosSettings {
  /** The namespace that clients call "" or `public`. */
  readonly namespace: string;
  /** Namespaces by Nacos id. Any other id is the name of its namespace. */
  readonly namespaces: Readonly<Record<string, string>>;
}

const validId = /^[\w-]{1,64}$/;

/** Translates between Nacos' namespace ids and namespaces. Several ids may name one namespace. */
export class Namespaces {
  readonly byId: ReadonlyMap<string, string>;

  constructor({ namespace, namespaces }: NacosSettings) {
    this.byId = new Map([['', namespace], ['public', namespace], ...Object.entries(namespaces)]);
  }

  /** @throws QuorateError if the id is invalid */
  resolve(id: string): string {
    const mapped = this.byId.get(id);
    if (mapped !== undefined) return mapped;
    if (!validId.test(id)) throw invalid('a namespace id must have at most 64 ASCII letters, digits, "_" and "-"');
    const namespace = escapeNacosName(id);
    checkNamespace(namespace);
    return namespace;
  }

  /** Returns the preferred id of a namespace, or undefined if no id names it. */
  idOf(namespace: string): string | undefined {
    for (const [id, mapped] of this.byId) if (mapped === namespace) return id;
    const id = unescapeNacosName(namespace);
    return id !== undefined && validId.test(id) && !this.byId.has(id) ? id : undefined;
  }
}
