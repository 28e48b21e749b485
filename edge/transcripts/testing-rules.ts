// Two more sites for the transcripts: one with valid rules, one with invalid ones.
//
// Variants are compressed with the real libraries once; `<hash>` replaces the part of their tags that depends on the
// zlib version.

import { utf8 } from '../../base/bytes.ts'
import { allocateSharedCache } from '../../base/io/threads/byte-cache.ts'
import { createMeter } from '../../base/meter.ts'
import { codings } from '../sites/accept-encoding.ts'
import { compressSync } from '../sites/compress.ts'
import { createVariants, type Variants } from '../sites/compressed-variants.ts'
import { VariantStore } from '../sites/variant-store.ts'

export const longText = 'All the world is a stage, and all the men and women merely players. '.repeat(64)

const redirects = `
# moved
/old                 /about
/temporarily         /about 302
/elsewhere/*         https://example.org/:splat?from=inxt 308
/posts/:year/:slug   /articles/:slug/:year 303
/store id=:id        /articles/:id/shop 301
/store               /about 307
/slash/              /slash
/kept                /about?mine=1#part
/host/*              /:splat/x

# instead of a file, and in place of one that is missing
/style.css           /about 302
/secret.txt          /about.html 200!
/app/*               /app/start 200
/lost/*              /no/such/file 200
/gone/*              /gone.html 410
/gone-too            /no/such/file 410
/forbidden           /no/such/file 451
/deep/404/*          /about.html 404
`

const headers = `
/*
  X-Everywhere: yes
  Content-Security-Policy: default-src 'self'
/app/:page
  X-Page: one
  X-Everywhere: twice
  ! Referrer-Policy
/feed
  Content-Type: application/feed+json
/fonts/*
  Access-Control-Allow-Origin: *
  Cache-Control: max-age=60
/*.map
  X-Robots-Tag: noindex
/late/*
  ! Content-Security-Policy
`

export const ruledFiles: Readonly<Record<string, string>> = {
  'ruled/_redirects': redirects,
  'ruled/_headers': headers,
  'ruled/index.html': '<h1>Ruled</h1>',
  'ruled/about.html': '<h1>About</h1>',
  'ruled/style.css': 'b{}',
  'ruled/secret.txt': 'a secret',
  'ruled/app/start.html': '<h1>App</h1>',
  'ruled/app/known.js': 'known',
  'ruled/app/main.3f9a1c2b.js': 'hashed',
  'ruled/app/main.3f9a1c2b.js.map': '{}',
  'ruled/gone.html': '<h1>Gone</h1>',
  'ruled/feed': '{}',
  'ruled/fonts/a.woff2': 'font',
  'ruled/slash': 'no loop',
  'ruled/late/page.html': '<h1>Late</h1>',
  'ruled/404.html': '<h1>Lost by rule</h1>',
  'spoilt/_redirects': '/a /b 999\n/c /index.html 200\n',
  'spoilt/_headers': '/*\n  X-Spoilt: no\n',
  'spoilt/index.html': '<h1>Spoilt</h1>',
}

/** All variants of `cid`; others are compressed when requested. */
export function variantsOf(cid: string, text: string): Variants {
  const store = new VariantStore(allocateSharedCache({ bytesMax: 1 << 20 }))
  for (const coding of codings) store.set(cid, coding, 'best', compressSync(utf8(text), coding, 'best'))
  const clock = {
    now: () => 0,
    after: (_delayMs: number, action: () => void) => {
      action()
      return () => {}
    },
  }
  const onBug = (error: unknown): never => {
    throw error
  }
  return createVariants({
    compress: async (bytes, coding, effort) => compressSync(bytes, coding, effort),
    store,
    clock,
    share: 1,
    meter: createMeter(),
    onBug,
  })
}
