/** What holds for all documents of a namespace: JSON at `/quorate/namespace/{namespace}`. */

import type { Key } from '../../base/ids.js';
import type { MergeRules } from '../../base/merge-rules.js';

export const NAMESPACE_ROOT = '/quorate/namespace/';

export interface NamespaceSettings {
  /** JSON, YAML and TOML must be well-formed, also where no schema covers them. */
  readonly checkForm: boolean;
  /** Above 0, documents change only by proposals that so many other people approve. */
  readonly approvals: number;
  /** For documents that get their first layers from now on. Absent means `patch`. */
  readonly merge?: MergeRules;
}

export const defaultNamespaceSettings: NamespaceSettings = { checkForm: false, approvals: 0 };

export function namespaceKey(namespace: string): Key {
  return `${NAMESPACE_ROOT}${namespace}` as Key;
}
