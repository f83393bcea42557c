/** In a member's data directory, unless the settings name another place. */
export const AUDIT_FOLDER = 'audit';
