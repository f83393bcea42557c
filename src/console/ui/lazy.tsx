import type { ComponentType } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { Store, useStore } from '../data/store.js';
import { Button } from './button.js';
import { Loading } from './loading.js';
import { Notice } from './notice.js';

/** A component whose code is fetched when it is first shown. */
export function lazy<Props extends object>(load: () => Promise<ComponentType<Props>>): ComponentType<Props> {
  const loaded = new Store<{ View?: ComponentType<Props>; failed?: boolean }>({});
  return (props: Props) => {
    const { View, failed } = useStore(loaded);
    useLayoutEffect(() => {
      if (!View)
        load().then(
          (View) => loaded.set({ View }),
          () => loaded.set({ failed: true }),
        );
    }, []);
    if (View) return <View {...props} />;
    if (!failed) return <Loading what="this view" />;
    // A browser does not ask a second time for a module that failed.
    const reload = <Button onClick={() => location.reload()}>Load the page again</Button>;
    return (
      <Notice tone="bad" title="This part of the console could not be loaded" actions={reload}>
        The member did not answer, or has been upgraded since the page was loaded.
      </Notice>
    );
  };
}
