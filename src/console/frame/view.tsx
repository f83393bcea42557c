import { useErrorBoundary, useLayoutEffect } from 'preact/hooks';
import { Members } from '../members/members.js';
import { Overview } from '../overview/overview.js';
import { InstanceView } from '../services/instance.js';
import { ServiceView } from '../services/service.js';
import { Services } from '../services/services.js';
import { Button } from '../ui/button.js';
import { Head } from '../ui/layout.js';
import {
  Access,
  ChangeView,
  Configuration,
  Hosts,
  Keys,
  ProposalView,
  ReleaseOverview,
  Timeline,
  Usage,
  Webhooks,
} from './lazy-views.js';
import { href, navigate, useLocation } from './router.js';

/**
 * Renders the view for the current URL. protocols/console/console.ts lists the paths at which members serve the
 * console.
 */
export function View() {
  const [area, ...rest] = useLocation().segments;
  const [failure] = useErrorBoundary((error) => reportError(error));
  if (failure)
    return (
      <Head
        title="The console cannot display this page"
        actions={<Button onClick={() => location.reload()}>Reload page</Button>}
      >
        The member may have been upgraded since the page was loaded. <code>{String(failure)}</code>
      </Head>
    );
  if (area === 'config') return <Configuration path={rest} />;
  if (area === 'releases') return <ReleaseOverview />;
  if (area === 'changes' && rest.length === 0) return <Timeline />;
  if (area === 'changes' && rest[0]) return <ChangeView key={rest[0]} id={rest[0]} />;
  if (area === 'hosts') return <Hosts />;
  if (area === 'proposals' && rest[0]) return <ProposalView id={rest[0]} />;
  if (area === 'keys') return <Keys />;
  if (area === 'usage') return <Usage />;
  if (area === 'webhooks') return <Webhooks />;
  if (area === 'access') return <Access />;
  if (area === undefined) return <Overview />;
  if (area === 'services' && rest.length <= 3) return <ServiceArea key={rest.join('/')} names={rest} />;
  if (area === 'members' && rest.length <= 1) return <Members name={rest[0]} />;
  return (
    <Head title="Page not found">
      There is no page at /{[area, ...rest].join('/')}. <a href="/">Go to the overview</a>.
    </Head>
  );
}

/** @param props.names The path segments after /services. */
function ServiceArea({ names: [namespace, service, id] }: { names: readonly string[] }) {
  useLayoutEffect(() => {
    if (namespace && !service) navigate(href(['services'], { namespace }), { replace: true });
  }, []);
  if (!namespace || !service) return <Services />;
  return id ? <InstanceView name={{ namespace, service }} id={id} /> : <ServiceView name={{ namespace, service }} />;
}
