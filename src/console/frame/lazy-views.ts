/** The views that are loaded on first use, which keeps them out of the first view's script. */
import { lazy } from '../ui/lazy.js';

const later = () => import('./later.js');

export const ReleaseView = lazy(async () => (await later()).ReleaseView);
export const ReleaseOverview = lazy(async () => (await later()).ReleaseOverview);
export const Releases = lazy(async () => (await later()).Releases);
export const ProposalView = lazy(async () => (await later()).ProposalView);
export const Proposals = lazy(async () => (await later()).Proposals);
export const Compare = lazy(async () => (await later()).Compare);
export const ContentSearch = lazy(async () => (await later()).ContentSearch);
export const Schemas = lazy(async () => (await later()).Schemas);
export const SchemaView = lazy(async () => (await later()).SchemaView);
export const NamespaceRules = lazy(async () => (await later()).NamespaceRules);
export const MasterKeys = lazy(async () => (await later()).MasterKeys);
export const History = lazy(async () => (await later()).History);
export const Layers = lazy(async () => (await later()).Layers);
export const DraftsView = lazy(async () => (await later()).DraftsView);
export const Access = lazy(async () => (await later()).Access);
export const Keys = lazy(async () => (await later()).Keys);
export const Usage = lazy(async () => (await later()).Usage);
export const Webhooks = lazy(async () => (await later()).Webhooks);
export const Hosts = lazy(async () => (await later()).Hosts);
export const SettingsTab = lazy(async () => (await later()).SettingsTab);
export const WeightDialog = lazy(async () => (await later()).WeightDialog);
export const Timeline = lazy(async () => (await later()).Timeline);
export const ChangeView = lazy(async () => (await later()).ChangeView);
export const Trend = lazy(async () => (await later()).Trend);
export const ServiceCandidates = lazy(async () => (await later()).ServiceCandidates);
