const managementPaths =
  /^\/(?:quorate\.v1\.(?:Cluster|Audit)Service|etcdserverpb\.(?:Cluster|Maintenance))\/(?!Snapshot$)|^\/quorate\.v1\.AuthService\/(?:Login|Logout|StartSso|FinishSso)$|^\/etcdserverpb\.Auth\/Authenticate$|^\/api\/v1\/(?:cluster|conditions|session|audit)\b/;

/**
 * Returns true for cluster management, audit and login. A member serves these while it serves no data, because an
 * operator needs them to repair or upgrade it. Backups are excluded because they would save diverged data.
 */
export function isManagement(path: string): boolean {
  return managementPaths.test(path);
}
