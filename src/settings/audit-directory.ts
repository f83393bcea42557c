import path from 'node:path';
import type { MemberSettings, Settings } from './settings.js';

export function auditDirectoryOf({ audit }: Settings, { name, dataDirectory }: MemberSettings): string {
  return audit.directory === undefined ? path.join(dataDirectory, 'audit') : path.join(audit.directory, name);
}
