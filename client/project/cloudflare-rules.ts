// Gives `_redirects` and `_headers` the meaning that they have at Cloudflare, where it differs from Netlify's.
//
// Sources: developers.cloudflare.com/workers/static-assets/redirects and /headers.

import { joinLine } from '../../edge/sites/headers.ts'
import type { SiteDraft } from './site-draft.ts'

export function applyCloudflareRules(draft: SiteDraft): void {
  const added: string[] = []
  draft.redirects = draft.redirects.map(line => {
    const [, from, to = '', status = '302'] =
      /^\s*(\/\S*)\s+(\S+)(?:\s+(200|30\d))?\s*(#.*)?$/.exec(line) ?? []
    if (from === undefined || /^(app|tunnel):/.test(to)) return line
    // Cloudflare ignores the fallback of a single-page application, which would hide its own scripts.
    if (status === '200' && (from === '/*' || /\*.*\/index(\.html)?$/.test(`${from} ${to}`))) return line
    // Cloudflare redirects the name of a page's file to its clean URL, where the rule then applies.
    const page = from.replace(/\/$/, '')
    for (const file of status === '200' ? [] : [`${page}.html`, `${page}/index.html`])
      if (file !== to && draft.has(file.slice(1))) added.push(`${file} ${to} ${status}!`)
    return `${from} ${to} ${status}!`
  })
  draft.redirects.push(...added)
  const names = draft.headers.flatMap(line => /^\s*([\w-]+)\s*:(?!\/\/)/.exec(line)?.[1]?.toLowerCase() ?? [])
  if (new Set(names).size < names.length) draft.headers.push(joinLine)
}
