import { configRulesService, type NamespaceResponse } from '../proto/config-rules.js';

/** What holds for all documents of a namespace. */
export interface NamespaceSettings {
  /** JSON, YAML and TOML must be well-formed, also where no schema covers them. */
  readonly checkForm: boolean;
  /** Above 0, documents change only by proposals that so many other people approve. */
  readonly approvals: number;
}

function settingsOf({ settings }: NamespaceResponse): NamespaceSettings {
  return {
    checkForm: settings?.checkForm ?? false,
    approvals: settings?.approvals ?? 0,
  };
}

export const getNamespace = { method: configRulesService.getNamespace, convert: settingsOf };
export const putNamespace = { method: configRulesService.putNamespace, convert: settingsOf };
