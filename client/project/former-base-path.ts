// Pages that were written for /repo/ often spell that path out, also when the generator builds them for the root.

import type { Generator } from './generators/generator.ts'
import type { SiteDraft } from './site-draft.ts'

export function addFormerBasePath(draft: SiteDraft, generator: Generator | undefined): void {
  const path = URL.parse(generator?.address ?? '', 'https://host')?.pathname.replace(/\/+$/, '') ?? ''
  if (!/^(\/[\w.-]+)+$/.test(path) || draft.has(path) || draft.has(`${path}.html`)) return
  draft.redirects.push(`${path}/* /:splat 302`)
}
