import path from 'node:path';
import { AUDIT_FOLDER } from '../../base/audit-folder.js';
import type { MemberSettings, Settings } from './settings.js';

export function auditDirectoryOf({ audit }: Settings, { name, dataDirectory }: MemberSettings): string {
  return audit.directory === undefined ? path.join(dataDirectory, AUDIT_FOLDER) : path.join(audit.directory, name);
}
