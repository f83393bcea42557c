import type { MergeRules } from '../base/merge-rules.js';
import { configService, type NamespaceResponse } from '../wire/proto/gen/quorate.js';

/** What holds for all documents of a namespace. */
export interface NamespaceSettings {
  /** JSON, YAML and TOML must be well-formed, also where no schema covers them. */
  readonly checkForm: boolean;
  /** Above 0, documents change only by proposals that so many other people approve. */
  readonly approvals: number;
  /** The merge rules of documents that get their first layers from now on. Absent for `patch`. */
  readonly merge?: MergeRules;
}

function settingsOf({ settings }: NamespaceResponse): NamespaceSettings {
  return {
    checkForm: settings?.checkForm ?? false,
    approvals: settings?.approvals ?? 0,
    ...(settings?.merge === 'spring' && { merge: 'spring' }),
  };
}

export const getNamespace = { method: configService.getNamespace, convert: settingsOf };
export const putNamespace = { method: configService.putNamespace, convert: settingsOf };
