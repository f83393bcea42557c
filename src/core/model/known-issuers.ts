/**
 * Tells whether a rule would admit strangers. At a shared issuer, anyone can get a JWT for any audience, so a rule must
 * name an account. Members check this before they propose a rule, so the tables can grow without a feature level.
 */
import type { Issuer } from './issuer.js';
import { type ClaimCondition, pointerOf } from './rule.js';

interface SharedIssuer {
  readonly url: RegExp;
  /** Claims whose exact value belongs to one account. Errors suggest the first. */
  readonly ids: readonly string[];
  /** Claims whose value starts with an account. The pattern requires its end, because `shop*` matches `shoplifter`. */
  readonly paths?: Readonly<Record<string, RegExp>>;
}

/** The tenant of all personal Microsoft accounts. */
export const PERSONAL_TENANT = '9188040d-6c67-4c5b-b112-36a304b66dad';

const path = /^[^/]+\//;
const organization = /^organization:[^:]+:/;

const sharedIssuers: readonly SharedIssuer[] = [
  {
    url: /^https:\/\/token\.actions\.githubusercontent\.com\/?$/i,
    ids: ['repository_id', 'repository_owner', 'repository_owner_id', 'enterprise', 'enterprise_id', 'actor_id'],
    paths: {
      // Any repository can customize its subject, for example to `environment:prod`. An immutable subject starts
      // with `repo:OWNER@ID/`.
      sub: /(?:^|:)(?:(?:repo|repository|workflow_ref):[^/:@]+[/@]|(?:repository_id|actor_id|(?:repository_owner|enterprise)(?:_id)?):[^:*]+(?::|$))/,
      repository: path,
      workflow_ref: path,
    },
  },
  {
    url: /^https:\/\/gitlab\.com\/?$/i,
    ids: ['project_id', 'namespace_id', 'user_id', 'namespace_path', 'sub'],
    paths: { sub: path, project_path: path, namespace_path: path },
  },
  {
    url: /^https:\/\/accounts\.google\.com\/?$/i,
    ids: ['sub', 'email', 'hd', '/google/compute_engine/project_id', '/google/compute_engine/project_number'],
  },
  {
    url: /^https:\/\/agent\.buildkite\.com\/?$/i,
    ids: ['organization_slug', 'organization_id', 'pipeline_id', 'cluster_id', 'queue_id', 'sub'],
    paths: { sub: organization },
  },
  {
    url: /^https:\/\/app(?:\.eu)?\.terraform\.io\/?$/i,
    ids: ['terraform_organization_id', 'terraform_organization_name', 'terraform_project_id', 'terraform_workspace_id'],
    paths: { sub: organization, terraform_full_workspace: organization },
  },
  {
    url: new RegExp(String.raw`^https://(?:login\.microsoftonline\.com|sts\.windows\.net)/${PERSONAL_TENANT}/`, 'i'),
    ids: ['oid', 'sub'],
  },
];

/** Issuers whose URL names one Kubernetes cluster, tenant or organization. */
const privateIssuers = [
  /^https:\/\/kubernetes\.default\.svc\b/,
  /^https:\/\/oidc\.eks\.[\w-]+\.amazonaws\.com\/id\/./,
  /^https:\/\/container\.googleapis\.com\/v1\/projects\/./,
  /^https:\/\/\w+\.oic\.prod-aks\.azure\.com\/./,
  /^https:\/\/(?:login\.microsoftonline\.com|sts\.windows\.net)\/[\da-f-]{36}\//,
  /^https:\/\/token\.actions\.githubusercontent\.com\/./,
  /^https:\/\/oidc\.circleci\.com\/org\/./,
  /^https:\/\/api\.bitbucket\.org\/2\.0\/workspaces\/./,
];

/** If the conditions admit strangers who use the same shared issuer, returns a claim that would exclude them. */
export function missingAccountClaim(issuerUrl: string, conditions: readonly ClaimCondition[]): string | undefined {
  const shared = sharedIssuers.find(({ url }) => url.test(issuerUrl));
  if (!shared) return undefined;
  const namesAccount = (condition: ClaimCondition): boolean =>
    shared.ids.some((claim) => isExact(condition, claim)) ||
    Object.entries(shared.paths ?? {}).some(
      ([claim, start]) => pointerOf(claim) === pointerOf(condition.claim) && start.test(condition.value),
    );
  return conditions.some(namesAccount) ? undefined : shared.ids[0];
}

/** Whether the conditions admit more than one subject of an issuer that may be shared. */
export function mayAdmitStrangers(
  { url, inCluster }: Pick<Issuer, 'url' | 'inCluster'>,
  conditions: readonly ClaimCondition[],
): boolean {
  const isKnown = [...sharedIssuers.map((each) => each.url), ...privateIssuers].some((known) => known.test(url));
  const isKubernetes = ({ claim, value }: ClaimCondition): boolean =>
    claim.startsWith('/kubernetes.io/') || value.startsWith('system:serviceaccount:');
  return !isKnown && !inCluster && !conditions.some((each) => isExact(each, 'sub') || isKubernetes(each));
}

function isExact({ claim, value }: ClaimCondition, name: string): boolean {
  return pointerOf(claim) === pointerOf(name) && !value.endsWith('*');
}
