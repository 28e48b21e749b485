// Compares rules with Netlify's own libraries, which are the reference for `_redirects` and `_headers`.

import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { test } from 'node:test'
import { parseTarget } from '../semantics/request-target.ts'
import { parseHeaders } from './headers.ts'
import { parseRedirects } from './redirects.ts'

interface Redirector {
  parsePlain(
    rules: string,
    options: object,
  ): Promise<{ match(request: object): { status: number; to: string } | null }>
}
const require = createRequire(import.meta.url)

const rules = `
/* https://new.example/:splat 301
/a/* /b/:splat 302
/old /new
/old/ /newer
/:year/:title /posts/:title/:year 308
/store id=:id /items/:id 301
/wiki/* https://en.wikipedia.org/wiki/Special:Search/:splat
http://www.site.example/* https://site.example/:splat 301!
https://site.example/x /y
/x /z Country=de
`.trim()
const urls = [
  '/',
  '/a',
  '/a/',
  '/a/x/',
  '/a/x',
  '/old',
  '/old/',
  '/2026/title',
  '/2026/title/',
  '/store?id=7',
  '/x',
]

test('redirects lead where they lead at Netlify', async () => {
  const netlify = require('netlify-redirector') as Redirector
  for (const rule of rules.split('\n')) {
    const reference = await netlify.parsePlain(rule, {})
    const { redirects, errors } = parseRedirects(rule)
    assert.deepEqual(errors, [], rule)
    for (const scheme of ['http', 'https'] as const) {
      for (const url of urls) {
        const target = parseTarget('GET', url)
        const host = 'www.site.example'
        const path = url.split('?')[0]
        const request = { scheme, host, path, query: target.query.slice(1) }
        const theirs = reference.match({ ...request, getHeader: () => '', getCookie: () => '' })
        const address = { ...target, host, scheme }
        const ours = (redirects.find(address, true) ?? redirects.find(address, false))?.outcome
        // Netlify adds the visitor's query in a later step.
        const found =
          ours?.kind === 'redirect' ? `${ours.status} ${ours.location.replace(target.query, '')}` : 'none'
        assert.equal(
          found,
          theirs === null ? 'none' : `${theirs.status} ${theirs.to}`,
          `${rule}: ${scheme} ${url}`,
        )
      }
    }
  }
})

test('header fields are read as Netlify reads them', async () => {
  const text = '/*\n  X-A: b: c\n  Link: <a>\nLink: <b>\n# comment\n  /x/:name\n  x-lower:value  \n'
  const { parseAllHeaders } = await import('@netlify/headers-parser')
  const { mkdtemp, rm, writeFile } = await import('node:fs/promises')
  const folder = await mkdtemp('/tmp/inxt-headers-')
  try {
    await writeFile(`${folder}/_headers`, text)
    const { headers } = await parseAllHeaders({
      headersFiles: [`${folder}/_headers`] as never[],
      netlifyConfigPath: undefined,
      configHeaders: [],
      minimal: true,
    })
    const theirs = headers.map(({ values }: { values: object }) => values)
    const { headers: ours } = parseHeaders(text)
    const set = (segments: string[]) => Object.fromEntries(ours.find({ segments })!.set)
    assert.deepEqual(set(['a']), theirs[0])
    assert.deepEqual(set(['x', 'y']), { ...theirs[0], ...theirs[1] })
  } finally {
    await rm(folder, { recursive: true })
  }
})
