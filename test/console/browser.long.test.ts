import { expect, it } from 'vitest';
import { until } from '../support/until.js';
import { axeFindings } from './browser.js';
import { foreignSite } from './foreign-site.js';
import { describeInBrowser } from './in-browser.js';

describeInBrowser('the test browser', (visit) => {
  it('detects page errors, CSP violations, requests to other hosts and axe findings', async () => {
    const elsewhere = await foreignSite('');
    const html = `<style>p {}</style><img src="http://${elsewhere}/"><script>throw new Error('thrown')</script>`;
    const visitor = await visit([await foreignSite(html, { 'content-security-policy': "style-src 'none'" })]);
    const page = await visitor.open('/');
    expect((await axeFindings(page)).join()).toContain('image-alt');
    await until('all three are noted', () => visitor.faults.length >= 3);
    const faults = visitor.faults.splice(0).join();
    for (const fault of ['thrown', 'the policy style-src', elsewhere]) expect(faults).toContain(fault);
  });
});
