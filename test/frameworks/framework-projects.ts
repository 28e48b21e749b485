// Small projects of frameworks. They need the real packages of these, so only `npm run test:long -- frameworks` builds
// them.

import assert from 'node:assert/strict'
import type { Page } from 'playwright-core'
import { nextServer } from './next-project.ts'
import { type SampleProject, shows } from './sample-project.ts'

const react = { react: '19.3.1', 'react-dom': '19.3.1' }
const vite = { vite: '8.4.6' }
const wrangler = { wrangler: '4.173.1' }
const router = { 'react-router': '8.5.5' }
const astro = { astro: '7.5.1' }
const payKey = 'pay-4f9a1c7e2b8d3650'

function packageOf(name: string, build: string, dependencies: object): object {
  return { name, private: true, type: 'module', scripts: { build }, dependencies }
}

async function follow(page: Page, link: string, text: string): Promise<void> {
  await page.getByRole('link', { name: link }).click()
  await shows(page, text)
}

async function sendForm(page: Page): Promise<void> {
  await page.locator('[name=who]').fill('Ann')
  await page.getByRole('button').click()
  await shows(page, 'Thanks, Ann')
}

const form = '<form method="post"><input name="who" /><button>Send</button></form>'

const astroStatic: SampleProject = {
  name: 'astro-static',
  files: {
    'package.json': packageOf('astro-static', 'astro build', astro),
    'astro.config.mjs': 'export default {}',
    'src/pages/index.astro': '<h1>Home</h1><a href="/about/">About</a>',
    'src/pages/about.astro': '<h1>About {6 * 7}</h1>',
  },
  requests: [{ path: '/nothing', expected: /^404/ }],
  visit: page => follow(page, 'About', 'About 42'),
}

const astroServer: SampleProject = {
  name: 'astro-server',
  files: {
    'package.json': packageOf('astro-server', 'astro build', {
      ...astro,
      ...wrangler,
      '@astrojs/cloudflare': '14.4.4',
    }),
    'astro.config.mjs': `import cloudflare from '@astrojs/cloudflare'
      export default { output: 'server', adapter: cloudflare() }`,
    '.env': `PAY_KEY=${payKey}\n`,
    'public/robots.txt': 'User-agent: *',
    'src/pages/index.astro': `---
if (Astro.request.method === 'POST') await Astro.session.set('who', (await Astro.request.formData()).get('who'))
const who = await Astro.session.get('who')
---
<p>{who ? 'Thanks, ' + who : 'Who?'}</p>${form}`,
    'src/pages/paid.js': `export const GET = ({ url }) =>
      new Response(url.searchParams.get('key') === import.meta.env.PAY_KEY ? 'paid' : 'unpaid')`,
  },
  requests: [
    { path: `/paid?key=${payKey}`, expected: /^200.*\npaid$/s },
    { path: '/robots.txt', expected: /^200/ },
    { path: '/server/entry.mjs', expected: /^404/ },
  ],
  hidden: [payKey],
  async visit(page) {
    await sendForm(page)
    await page.goto(page.url())
    await shows(page, 'Thanks, Ann')
  },
}

const nextExport: SampleProject = {
  name: 'next-export',
  files: {
    'package.json': packageOf('next-export', 'next build', { ...react, next: '16.5.3' }),
    'next.config.mjs': "export default { output: 'export' }",
    'app/layout.js': 'export default ({ children }) => <html lang="en"><body>{children}</body></html>',
    'app/page.js': `import Link from 'next/link'
      export default () => <Link href="/about">About</Link>`,
    'app/about/page.js': 'export default () => <h1>About Next</h1>',
  },
  requests: [{ path: '/about', expected: /^200.*About Next/s }],
  visit: page => follow(page, 'About', 'About Next'),
}

const viteApplication: SampleProject = {
  name: 'vite-application',
  files: {
    'package.json': packageOf('vite-application', 'vite build', { ...react, ...router, ...vite }),
    'vite.config.js': 'export default {}',
    'index.html': '<div id="root"></div><script type="module" src="/src/main.jsx"></script>',
    'src/main.jsx': `import { createRoot } from 'react-dom/client'
      import { BrowserRouter, Link, Route, Routes, useParams } from 'react-router'
      const User = () => <h1>User {useParams().id}</h1>
      createRoot(document.getElementById('root')).render(<BrowserRouter><Routes>
        <Route path="/" element={<Link to="/users/7">Seven</Link>} />
        <Route path="/users/:id" element={<User />} />
      </Routes></BrowserRouter>)`,
  },
  requests: [{ path: '/users/7', expected: /^200.*id="root"/s }],
  async visit(page) {
    await follow(page, 'Seven', 'User 7')
    await page.reload()
    await shows(page, 'User 7')
    const caching = await page.evaluate(
      `fetch(document.scripts[0].src).then(r => r.headers.get('cache-control'))`,
    )
    assert.match(`${caching}`, /immutable/)
  },
}

const svelteKit: SampleProject = {
  name: 'sveltekit',
  files: {
    'package.json': packageOf('sveltekit', 'vite build', {
      ...vite,
      ...wrangler,
      '@sveltejs/adapter-cloudflare': '8.0.4',
      '@sveltejs/kit': '3.5.3',
      '@sveltejs/vite-plugin-svelte': '7.4.0',
      svelte: '5.63.0',
    }),
    'vite.config.js': `import adapter from '@sveltejs/adapter-cloudflare'
      import { sveltekit } from '@sveltejs/kit/vite'
      export default { plugins: [sveltekit({ adapter: adapter() })] }`,
    'src/app.html': '<html><head>%sveltekit.head%</head><body><div>%sveltekit.body%</div></body></html>',
    'src/routes/+page.server.js': `export const actions = {
      default: async ({ request }) => ({ who: (await request.formData()).get('who') }),
    }`,
    'src/routes/+page.svelte': `<script>let { form } = $props()</script>
      {#if form}<p>Thanks, {form.who}</p>{/if}${form}`,
    'src/routes/api/+server.js': "export const GET = () => new Response('kit-server-' + 6 * 7)",
  },
  requests: [{ path: '/api', expected: /^200.*kit-server-42$/s }],
  hidden: ['kit-server-'],
  visit: sendForm,
}

const nuxt: SampleProject = {
  name: 'nuxt',
  files: {
    'package.json': packageOf('nuxt-site', 'nuxt build', { nuxt: '4.7.1' }),
    'nuxt.config.ts': "export default defineNuxtConfig({ nitro: { preset: 'cloudflare_pages' } })",
    'public/robots.txt': 'User-agent: *',
    'app/app.vue': `<script setup>const { data } = await useFetch('/api/answer'); const clicks = ref(0)
      const isReady = ref(false); onMounted(() => { isReady.value = true })</script>
      <template><p>Answer {{ data.answer }}</p><button v-if="isReady" @click="clicks++">Clicks {{ clicks }}</button>
      </template>`,
    'server/api/answer.js': "export default defineEventHandler(() => ({ answer: 42, by: 'nuxt-server' }))",
  },
  requests: [{ path: '/', expected: /^200.*Answer 42/s }],
  hidden: ['nuxt-server'],
  async visit(page) {
    await page.getByRole('button').click()
    await shows(page, 'Clicks 1')
  },
}

/** The default template, whose server build is meant for Node.js. */
const reactRouter: SampleProject = {
  name: 'react-router',
  files: {
    'package.json': packageOf('react-router-site', 'react-router build', {
      ...react,
      ...router,
      ...vite,
      '@react-router/dev': '8.5.5',
      '@react-router/node': '8.5.5',
      isbot: '5',
    }),
    'vite.config.js': `import { reactRouter } from '@react-router/dev/vite'
      export default { plugins: [reactRouter()] }`,
    'react-router.config.js': 'export default { ssr: true }',
    'app/routes.js': `import { index } from '@react-router/dev/routes'
      export default [index('home.jsx')]`,
    'app/root.jsx': `import { Outlet, Scripts } from 'react-router'
      export default () => <html lang="en"><head /><body><Outlet /><Scripts /></body></html>`,
    'app/home.jsx': `import { Form } from 'react-router'
      export const loader = () => ({ word: 'router-server-' + 6 * 7 })
      export const action = async ({ request }) => ({ who: (await request.formData()).get('who') })
      export default ({ loaderData, actionData }) => <Form method="post">
        <p>{actionData ? 'Thanks, ' + actionData.who : loaderData.word}</p><input name="who" /><button>Send</button>
      </Form>`,
  },
  requests: [{ path: '/', expected: /^200.*router-server-42/s }],
  hidden: ['router-server-'],
  visit: sendForm,
}

const hono: SampleProject = {
  name: 'hono',
  files: {
    'package.json': { name: 'hono-site', type: 'module', dependencies: { hono: '5.0.3' } },
    'tsconfig.json': { compilerOptions: { jsx: 'react-jsx', jsxImportSource: 'hono/jsx' } },
    'wrangler.jsonc': `{
      // A comment, and a final comma.
      "name": "hono-site", "main": "src/index.tsx", "compatibility_date": "2026-06-01",
      "assets": { "directory": "./public" }, "vars": { "WORD": "Welcome" },
    }`,
    'public/style.css': 'h1 { color: green }',
    'src/index.tsx': `import { Hono } from 'hono'
      import { csrf } from 'hono/csrf'
      export default new Hono().use(csrf())
        .get('/', c => c.html(<main><h1>{c.env.WORD}</h1>${form}</main>))
        .post('/', async c => c.html(<p>Thanks, {(await c.req.parseBody()).who}</p>))`,
  },
  requests: [
    { path: '/', expected: /^200.*<h1>Welcome/s },
    { path: '/style.css', expected: /^200.*green/s },
  ],
  hidden: ['Welcome'],
  visit: sendForm,
}

export const frameworkProjects: readonly SampleProject[] = [
  astroStatic,
  astroServer,
  nextExport,
  nextServer,
  viteApplication,
  svelteKit,
  nuxt,
  reactRouter,
  hono,
]
