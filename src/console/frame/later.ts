/**
 * The views that lazy-views.ts loads. They are one module, because each extra chunk would also split the initial bundle
 * into more requests.
 */

export { Access } from '../access/access.js';
export { ChangeView } from '../changes/change.js';
export { Timeline } from '../changes/timeline.js';
export { ServiceCandidates, Trend } from '../changes/trend.js';
export { Compare } from '../compare/compare.js';
export { DraftsView } from '../documents/drafts-view.js';
export { History } from '../documents/history.js';
export { Hosts } from '../hosts/hosts.js';
export { Keys } from '../keys/keys.js';
export { Layers } from '../layers/layers.js';
export { ProposalView } from '../proposals/proposal.js';
export { Proposals } from '../proposals/proposals.js';
export { ReleaseView } from '../releases/release.js';
export { ReleaseOverview } from '../releases/release-overview.js';
export { Releases } from '../releases/releases.js';
export { NamespaceRules } from '../rules/namespace-rules.js';
export { SchemaView } from '../rules/schema.js';
export { Schemas } from '../rules/schemas.js';
export { ContentSearch } from '../search/content-search.js';
export { MasterKeys } from '../secrets/master-keys.js';
export { SettingsTab } from '../services/settings.js';
export { WeightDialog } from '../services/weight-dialog.js';
export { Usage } from '../usage/usage.js';
export { Webhooks } from '../webhooks/webhooks.js';
