import * as z from 'zod';
import { count, revision, time } from './common.js';

const Names = z.array(z.string()).describe('Each entry is `namespace/name`, or a prefix followed by `*`.');

export const Session = z
  .object({
    cluster: z.string(),
    member: z.string(),
    usersOn: z.boolean().describe('Whether authentication is enabled. If false, everyone has full access.'),
    user: z.string().optional(),
    roles: z.array(z.string()),
    issuer: z.string().optional().describe('The issuer that the user logged in through, if any.'),
    issuers: z.array(z.string()).optional().describe('The issuers that offer single sign-on, if any.'),
    cliPath: z
      .string()
      .optional()
      .describe("The CLI's script, if the member runs from a source checkout. Only administrators see it."),
    dataDirectory: z.string().optional().describe("This member's data directory. Only administrators see it."),
    may: z.object({
      status: z
        .boolean()
        .describe('Whether the caller may read the cluster status. If false, nothing is shown without a login.'),
      members: z.boolean(),
      audit: z.boolean(),
      admin: z.boolean(),
      readKeys: z.boolean().describe('Whether the caller may read at least some keys.'),
      writeKeys: z.boolean().describe('Whether the caller may write at least some keys.'),
      readDocuments: Names,
      writeDocuments: Names,
      approveDocuments: Names,
      overrideDocuments: Names.describe('The documents that the caller may publish without review.'),
      readServices: Names,
      manageServices: Names,
    }),
  })
  .meta({ id: 'Session' });
export type Session = z.infer<typeof Session>;

export const User = z
  .object({
    name: z.string(),
    roles: z.array(z.string()),
    hasPassword: z.boolean(),
    person: z.string().optional(),
    issuer: z.string().optional().describe('Set if single sign-on has created the user.'),
    sub: z.string().optional().describe("The person's `sub` claim at that issuer."),
  })
  .meta({ id: 'User' });
export type User = z.infer<typeof User>;

export const Role = z.object({ name: z.string(), grants: z.array(z.string()) }).meta({ id: 'Role' });
export type Role = z.infer<typeof Role>;

export const grants = z.array(z.string()).describe('Grants such as `config read prod/web/*`.');

export const WorkloadRule = z.object({
  issuer: z.string(),
  claims: z
    .record(z.string(), z.string())
    .describe('Conditions by claim name or JSON Pointer. A value may end with `*`.'),
});

export const Token = z
  .object({
    user: z.string(),
    name: z.string(),
    grants,
    permissions: grants.describe('The effective permissions: what both the grants and the user allow now.'),
    expiresAtMs: time,
    createdAtMs: time.optional(),
    createdBy: z
      .object({ user: z.string(), token: z.string() })
      .optional()
      .describe('The creator and the token that it used. Either can be empty. Recorded from feature level 22.'),
    expiring: z.boolean().describe('True if the token was in use shortly before its expiry.'),
    rule: WorkloadRule.optional().describe('Set for a workload rule. Without an expiry, it ends in the year 9999.'),
    derived: z.boolean().optional().describe('True if a workload got the token in exchange for a JWT.'),
  })
  .meta({ id: 'Token', description: 'A token allows an action only if both its grants and the roles of its user do.' });
export type Token = z.infer<typeof Token>;

export const AuditEntry = z
  .object({
    atMs: time,
    member: z.string(),
    user: z.string(),
    via: z.string(),
    token: z.string(),
    revoked: z.boolean().optional().describe('Whether the token had been revoked.'),
    sub: z.string().describe('The `sub` claim of the JWT that was used.'),
    workload: z.string().describe('The pod or CI run that the JWT names.'),
    from: z.string(),
    protocol: z.string(),
    call: z.string(),
    action: z.string(),
    name: z.string(),
    detail: z.string(),
    outcome: z.string().describe('`ok`, `unknown`, or the error reason.'),
    revision,
    count,
  })
  .meta({
    id: 'AuditEntry',
    description: 'An audit log entry; see docs/operations/audit.md. Fields that do not apply are empty.',
  });
export type AuditEntry = z.infer<typeof AuditEntry>;
