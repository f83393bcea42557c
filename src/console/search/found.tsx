import type { ComponentChildren } from 'preact';
import type { Hit } from '../../api/overview.js';
import { documentHref } from '../documents/names.js';
import { href } from '../frame/router.js';
import { keyQuery } from '../keys/key-query.js';
import { readable } from '../text/bytes.js';
import type { IconName } from '../ui/icon.js';
import { Name } from '../ui/name.js';

export interface Found {
  readonly icon: IconName;
  readonly name: ComponentChildren;
  readonly what: ComponentChildren;
  readonly to: string;
}

export function foundOf(hit: Hit): Found {
  switch (hit.kind) {
    case 'service': {
      const name = <Name namespace={hit.namespace} name={hit.service} />;
      return { icon: 'services', name, what: 'service', to: href(['services', hit.namespace, hit.service]) };
    }
    case 'instance': {
      const name = <Name namespace={hit.namespace} name={`${hit.service}/${hit.id}`} />;
      const to = href(['services', hit.namespace, hit.service, hit.id]);
      return { icon: 'services', name, what: `instance at ${hit.address}`, to };
    }
    case 'document': {
      const name = <Name namespace={hit.namespace} name={hit.key} />;
      return { icon: 'config', name, what: 'document', to: documentHref(hit) };
    }
    case 'member':
      return { icon: 'members', name: hit.name, what: 'member', to: href(['members', hit.name]) };
    case 'key': {
      const prefix = 'text' in hit.key ? hit.key.text.slice(0, hit.key.text.lastIndexOf('/') + 1) : undefined;
      return {
        icon: 'keys',
        name: readable(hit.key),
        what: 'key',
        to: href(['keys'], { prefix, ...keyQuery(hit.key) }),
      };
    }
  }
}
