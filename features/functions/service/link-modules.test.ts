import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fromUtf8, utf8 } from '../../../base/bytes.ts'
import { withOwnModules } from './link-modules.ts'

const linked = (code: string) => fromUtf8(withOwnModules('chunks/page.mjs', utf8(code)))

test('imports that can reach waitUntil or connect get the modules of the edge', () => {
  for (const code of [
    'import{env as e,waitUntil as w}from"cloudflare:workers";import{connect as c}from"cloudflare:sockets"',
    "import * as ä from 'cloudflare:workers'\nexport * from 'cloudflare:workers'",
    `import {\n  waitUntil,${' '.repeat(300)}env\n} from 'cloudflare:workers'`,
    'await import(`cloudflare:workers`)',
    'await import(\n  /* webpackIgnore: true */\n  /* @vite-ignore */\n  "cloudflare:workers"\n)',
  ])
    assert.equal(linked(code), code.replace(/cloudflare:(\w+)/g, '../inxt-$1.js'))
})

test('other mentions of the built-in modules stay as they are', () => {
  for (const code of [
    'const page = `<pre>import { env } from "cloudflare:workers"</pre>`',
    'const external = ["cloudflare:workers", "cloudflare:sockets"]',
    'import * as other from "cloudflare:workers-other"',
  ])
    assert.equal(linked(code), code)
})
