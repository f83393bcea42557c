/** What lazy-views.ts fetches. One module, since each further one would split the code of the first view into more requests. */

export { Layers } from '../layers/layers.js';
export { ProposalView } from '../proposals/proposal.js';
export { Proposals } from '../proposals/proposals.js';
export { ReleaseView } from '../releases/release.js';
export { Releases } from '../releases/releases.js';
export { NamespaceRules } from '../rules/namespace-rules.js';
export { SchemaView } from '../rules/schema.js';
export { Schemas } from '../rules/schemas.js';
export { ForgetDialog } from '../secrets/forget.js';
export { MasterKeys } from '../secrets/master-keys.js';
