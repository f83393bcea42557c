/**
 * Finds the parts that an Apollo export lacks. The portal only logs a failure to read an app's clusters or one of a
 * cluster's namespaces. It then omits all of them, but keeps the metadata file of the app or cluster.
 */
import type { Exported, Gap } from './exported.js';
import type { Files } from './zip.js';

export function apolloGaps(files: Files, documents: readonly Exported[]): Gap[] {
  const paths = [...files.keys()];
  // Every app has an `application` namespace, so the export of all apps has at least that one's metadata.
  if (!paths.some((path) => path.endsWith('.appnamespace.metadata')))
    return [
      {
        missing:
          'the list of public namespaces, whose values programs would not get. Apollo 1 exports no such list, and ' +
          "an export of one app also lacks the app's other clusters and the public namespaces themselves",
      },
    ];
  return [...missingApps(paths), ...missingClusters(paths), ...missingPublicNamespaces(documents)];
}

function missingApps(paths: readonly string[]): Gap[] {
  const clusters = clustersIn(paths);
  const present = new Set(clusters.map(({ environment, app }) => `${environment}/${app}`));
  const apps = paths.flatMap((path) => /([^/]+)\/app\.metadata$/.exec(path)?.[1] ?? []);
  return [...new Set(clusters.map(({ environment }) => environment))]
    .flatMap((environment) => apps.map((app) => `${environment}/${app}`))
    .filter((name) => !present.has(name))
    .map((name) => ({
      name: `${name}/*`,
      missing: 'all clusters of the app in this environment; if it has none there, --skip it',
    }));
}

function missingClusters(paths: readonly string[]): Gap[] {
  const present = new Set(paths.map((path) => path.slice(0, path.lastIndexOf('+'))));
  return clustersIn(paths)
    .filter(({ directory, app, cluster }) => !present.has(`${directory}${app}+${cluster}`))
    .map(({ environment, app, cluster }) => ({
      name: `${environment}/${app}/${cluster === 'default' ? '' : `${cluster}/`}*`,
      missing: `all namespaces of the cluster ${cluster}`,
    }));
}

/** Parses the paths `owner/app/ENV/cluster.cluster.metadata`. */
function clustersIn(paths: readonly string[]) {
  return paths.flatMap((path) => {
    const [, directory, app = '', environment = '', cluster = ''] =
      /^((?:.*\/)?([^/]+)\/([^/]+)\/)([^/]+)\.cluster\.metadata$/.exec(path) ?? [];
    return directory === undefined ? [] : { directory, app, environment: environment.toLowerCase(), cluster };
  });
}

/** The portal lists every public namespace, but exports only the apps that the user administers. */
function missingPublicNamespaces(documents: readonly Exported[]): Gap[] {
  const withoutCluster = (name: string) => name.replace(/^([^/]+\/[^/]+)\/[^/]+\//, '$1/').toLowerCase();
  const present = new Set(documents.map(({ name }) => withoutCluster(name)));
  return [...new Set(documents.flatMap(({ associated }) => associated?.name ?? []))]
    .filter((name) => !present.has(withoutCluster(name)))
    .map((name) => ({ name, missing: 'a public namespace that another app uses' }));
}
