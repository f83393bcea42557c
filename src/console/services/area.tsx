import { useLayoutEffect } from 'preact/hooks';
import { href, navigate } from '../frame/router.js';
import { InstanceView } from './instance.js';
import { ServiceView } from './service.js';
import { Services } from './services.js';

/** @param props.names what follows /services in the path */
export function ServiceArea({ names: [namespace, service, id] }: { names: readonly string[] }) {
  useLayoutEffect(() => {
    if (namespace && !service) navigate(href(['services'], { namespace }), { replace: true });
  }, []);
  if (!namespace || !service) return <Services />;
  return id ? <InstanceView name={{ namespace, service }} id={id} /> : <ServiceView name={{ namespace, service }} />;
}
