// Next.js with a server, as the guide of OpenNext sets it up: pages in R2, tags in D1, and a binding to itself.

import assert from 'node:assert/strict'
import type { Page } from 'playwright-core'
import { until } from '../harness/processes.ts'
import { type SampleProject, shows } from './sample-project.ts'

const overrides = '@opennextjs/cloudflare/overrides'
const pixel =
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg=='
const clock = "export default () => <p>{'at ' + Date.now()}</p>"

const timeOf = (page: Page, path: string): Promise<string> =>
  page.evaluate(`fetch('${path}', { cache: 'no-store' }).then(r => r.text()).then(t => /at \\d+/.exec(t)[0])`)

const changes = (page: Page, path: string, before: string): Promise<true> =>
  until(`${path} is rendered again`, 30_000, async () => (await timeOf(page, path)) !== before || undefined)

export const nextServer: SampleProject = {
  name: 'next-server',
  files: {
    'package.json': {
      name: 'next-server',
      private: true,
      scripts: { build: 'next build' },
      dependencies: {
        '@opennextjs/cloudflare': '1.20.18',
        // With 16.5.3, this OpenNext answers 500, under `wrangler dev` too.
        next: '16.4.6',
        react: '19.3.1',
        'react-dom': '19.3.1',
        wrangler: '4.173.1',
      },
    },
    'wrangler.jsonc': {
      name: 'next-server',
      main: '.open-next/worker.js',
      compatibility_date: '2025-10-08',
      compatibility_flags: ['nodejs_compat', 'global_fetch_strictly_public'],
      assets: { directory: '.open-next/assets', binding: 'ASSETS' },
      images: { binding: 'IMAGES' },
      services: [{ binding: 'WORKER_SELF_REFERENCE', service: 'next-server' }],
      r2_buckets: [{ binding: 'NEXT_INC_CACHE_R2_BUCKET', bucket_name: 'pages' }],
      d1_databases: [{ binding: 'NEXT_TAG_CACHE_D1', database_name: 'tags', database_id: 'tags' }],
    },
    'next.config.mjs': 'export default {}',
    'open-next.config.ts': `import { defineCloudflareConfig } from '@opennextjs/cloudflare'
      import incrementalCache from '${overrides}/incremental-cache/r2-incremental-cache'
      import queue from '${overrides}/queue/memory-queue'
      import tagCache from '${overrides}/tag-cache/d1-next-tag-cache'
      export default defineCloudflareConfig({ incrementalCache, queue, tagCache })`,
    'public/dot.png': Buffer.from(pixel, 'base64'),
    'post.txt': 'Read during the build',
    'app/layout.js': 'export default ({ children }) => <html lang="en"><body>{children}</body></html>',
    'app/page.js': `import { revalidatePath } from 'next/cache'
      import { cookies } from 'next/headers'
      import Image from 'next/image'
      async function greet(form) {
        'use server'
        ;(await cookies()).set('who', form.get('who'))
        revalidatePath('/kept')
      }
      export default async () => <form action={greet}>
        <Image src="/dot.png" width={32} height={32} alt="Dot" priority />
        <input name="who" /><button>Send</button>
        <p>{'Hello, ' + ((await cookies()).get('who')?.value ?? 'nobody')}</p>
      </form>`,
    'app/api/echo/route.js': 'export const POST = async request => Response.json(await request.json())',
    'app/kept/page.js': clock,
    'app/timed/page.js': `export const revalidate = 1\n${clock}`,
    'app/posts/[id]/page.js': `import { readFileSync } from 'node:fs'
      export const dynamicParams = false
      export const generateStaticParams = () => [{ id: 'first' }]
      export default () => <p>{readFileSync('post.txt', 'utf8')}</p>`,
  },
  requests: [
    { path: '/', expected: /^200.*Hello, nobody/s },
    { path: '/api/echo', method: 'POST', body: '{"a":1}', expected: /^200.*\{"a":1\}/s },
    { path: '/posts/first', expected: /^200.*Read during the build/s },
    { path: '/posts/second', expected: /^404/ },
    { path: '/_next/image?url=%2Fdot.png&w=32&q=75', expected: /^200.*image\/png.*PNG/s },
  ],
  hidden: ['Read during the build'],
  async visit(page) {
    const kept = await timeOf(page, '/kept')
    await changes(page, '/timed', await timeOf(page, '/timed'))
    assert.equal(await timeOf(page, '/kept'), kept)
    await page.locator('[name=who]').fill('Ann')
    await page.getByRole('button').click()
    await shows(page, 'Hello, Ann')
    await changes(page, '/kept', kept)
  },
}
