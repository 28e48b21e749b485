// `bundle-program.ts` adds this to the bundles. It gives each source file the path in dist/ that it would have without bundling.

import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'

const dist = import.meta.url.slice(0, import.meta.url.lastIndexOf('/dist/') + 6)

export const sourceUrl = path => new URL(path, dist).href
export const sourceFolder = path => dirname(fileURLToPath(sourceUrl(path)))
