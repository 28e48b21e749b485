// The rules of the row `rules`: 100 with 10,000 addresses, none of which matches the load.

import type { SiteRule } from '../../edge/rules/site-rule.ts'

const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i))
const crawlers = ['GPTBot', 'CCBot', 'Bytespider', 'AhrefsBot', 'SemrushBot', 'MJ12bot', 'PetalBot', 'sqlmap']
const probed = [
  '/wp-admin/*',
  '/*.php',
  '/.git/*',
  '/.env',
  '/cgi-bin/*',
  '/*.sql',
  '/phpmyadmin/*',
  '/*.bak',
]

export const measuredRules: readonly SiteRule[] = [
  { action: 'block', when: { paths: ['/checkout/*'], countries: ['AQ'] } },
  { action: 'limit', count: 100, periodS: 60, when: { methods: ['POST'] } },
  { action: 'maintenance', when: { hosts: ['shop.example.com'] } },
  ...crawlers.map((agent): SiteRule => ({ action: 'block', when: { agents: [agent] } })),
  ...probed.map((path): SiteRule => ({ action: 'block', when: { paths: [path] } })),
  ...times<SiteRule>(35, i => ({ action: 'block', when: { addresses: [`203.0.113.${i}`] } })),
  ...times<SiteRule>(25, i => ({ action: 'redirect', to: `/new/${i}`, when: { paths: [`/old/page-${i}`] } })),
  ...times<SiteRule>(15, i => ({
    action: 'limit',
    count: 9,
    periodS: 1,
    when: { paths: [`/api/form-${i}/*`] },
  })),
  ...times<SiteRule>(5, i => ({ action: 'block', when: { headers: [{ name: `X-Scanner-${i}` }] } })),
  { action: 'block', when: { addresses: times(10_000, i => `198.18.${i >> 6}.${4 * (i & 63)}`) } },
]
