// Small projects for Cloudflare, Netlify and Vercel. They need no packages, so the system tests publish them too.

import { type SampleProject, type SampleRequest, shows } from './sample-project.ts'

/** The page shows what `path` answers. */
const pageOf = (path: string): string =>
  `<title>Home</title><p></p><script>
    fetch('${path}').then(r => r.text()).then(text => (document.querySelector('p').textContent = text))</script>`

const worker: SampleProject = {
  name: 'worker',
  files: {
    'wrangler.jsonc': `{
      // Comments and final commas are allowed.
      "name": "worker", "main": "src/index.ts", "compatibility_date": "2025-06-01",
      "assets": { "directory": "public", "binding": "STATIC", "not_found_handling": "single-page-application",
        "run_worker_first": ["/api/*"] },
      "vars": { "GREETING": "Hello" }, "kv_namespaces": [{ "binding": "NOTES", "id": "1" }],
    }`,
    'src/greet.ts':
      'enum Mark { Loud = "!" }\nexport const greet = (word: string) => word + " worker" + Mark.Loud',
    'src/index.ts': `import { greet } from './greet'
      export default { async fetch(request: Request, env: any) {
        if (request.url.endsWith('/file')) return env.STATIC.fetch(new URL('/a.txt', request.url))
        await env.NOTES.put('k', greet(env.GREETING))
        return new Response(await env.NOTES.get('k'), { headers: { 'x-rule': 'the-rule-of-the-shop' } })
      } }`,
    'public/index.html': pageOf('/api/greet'),
    'public/a.txt': 'a file',
  },
  requests: [
    { path: '/api/greet', expected: /^200.*\nHello worker!$/s },
    { path: '/api/file', expected: /^200.*\na file$/s },
    { path: '/users/7', expected: /^200.*<title>Home/s },
  ],
  hidden: ['the-rule-of-the-shop'],
  visit: page => shows(page, 'Hello worker!'),
}

const handler = (body: string, name = 'onRequest'): string => `export async function ${name}(context) {
  const { request, env, params, next, data } = context
  ${body}
}`
const disposition = 'Content-Disposition: form-data; name="f"; filename="a.bin"'
const upload = `--b\r\n${disposition}\r\n\r\n${'x'.repeat(5e6)}\r\n--b--\r\n`

/** The expected answers are those of `wrangler pages dev` 4.173. */
const pagesRequests: readonly SampleRequest[] = [
  { path: '/contact', expected: /^200.*contact form/s },
  { path: '/contact', method: 'POST', expected: /^200.*\nthanks$/s },
  { path: '/api/item', expected: /^200.*\nitem get$/s },
  { path: '/api/item', method: 'DELETE', expected: /^200.*\{"rest":\["item"\],"m":"DELETE"\}/s },
  { path: '/api/item', method: 'OPTIONS', expected: /^200.*\{"rest":\["item"\],"m":"OPTIONS"\}/s },
  { path: '/api/a/b', expected: /^200.*\{"rest":\["a","b"\],"m":"GET"\}/s },
  { path: '/api', expected: /^200.*\{"rest":null,"m":"GET"\}/s },
  { path: '/users/7', expected: /^200.*\{"params":\{"id":"7"\},"functionPath":"\/users\/7"\}/s },
  { path: '/users/a%2Fb', expected: /^200.*"id":"a%2Fb"\},"functionPath":"\/users\/a%2Fb"/s },
  { path: '/users/a%20b', expected: /^200.*"id":"a%20b"\},"functionPath":"\/users\/a%20b"/s },
  { path: '/users/7/', expected: /^200.*"id":"7"\},"functionPath":"\/users\/7\/"/s },
  { path: '/posts/static', expected: /^200.*static post/s },
  { path: '/posts/none', expected: /^404.*<h1>missing/s },
  { path: '/posts/dyn', expected: /^200.*\ndyn$/s },
  { path: '/admin/', expected: /^401.*sign in/s },
  { path: '/admin/', headers: { cookie: 'ok' }, expected: /^200.*admin secret page/s },
  { path: '/admin/list.txt', expected: /^401.*sign in/s },
  { path: '/shop/who', expected: /^200.*\{"user":"ann"\}/s },
  { path: '/shop/page', expected: /^200.*x-shop: 1.*page behind middleware/s },
  { path: '/shop/away', expected: /^302.*x-shop: 1/s },
  { path: '/other/who', expected: /^200.*\{"user":"bob"\}/s },
  { path: '/cf', expected: /^200.*\{"country":"string","colo":"string","tz":"string"\}/s },
  {
    path: '/cookies',
    expected: /set-cookie: a=1; Path=\/; Expires=Wed, 01 Jan 2031 00:00:00 GMT\nset-cookie: b=2/,
  },
  { path: '/rewritten', expected: /^200.*<h1>rewritten<\/h1>/s },
  { path: '/assets', expected: /^200.*\{"a":1\}/s },
  { path: '/self', expected: /^200.*self 200 \{"a":1\}/s },
  {
    path: '/upload',
    method: 'POST',
    headers: { 'content-type': 'multipart/form-data; boundary=b' },
    body: upload,
    expected: /^200.*\{"n":"a.bin","s":5000000\}/s,
  },
  { path: '/kv', expected: /^200.*\{"v":"1","m":\{"a":1\},"j":\{"b":2\},"l":\["x\/2","x\/ä 1"\]\}/s },
  { path: '/bulk', expected: /^200.*\[\["p","1"\],\["q",null\]\]/s },
  // Cloudflare stores this value. Edges store at most 1 MB, and say so.
  { path: '/large', expected: /^200.*\nrefused: .*413/s },
  { path: '/later', expected: /^200.*\nok$/s },
  { path: '/stream', expected: /^200.*\none two$/s },
  { path: '/done', expected: /^200.*\ndone$/s },
  { path: '/cached', expected: /^200.*\ncached$/s },
  { path: '/_route', expected: /^200.*underscore route/s },
  { path: '/lib', expected: /^404.*<h1>missing/s },
  { path: '/fails', expected: /^200.*static fallback/s },
  { path: '/old', expected: /^301.*location: \/contact/s },
  { path: '/functions/contact.js', expected: /^404.*<h1>missing/s },
]

const pages: SampleProject = {
  name: 'pages',
  files: {
    'wrangler.toml': `name = "pages"\npages_build_output_dir = "./public"\ncompatibility_date = "2025-06-01"
      [[kv_namespaces]]\nbinding = "STORE"\nid = "1"`,
    'public/index.html': `<p></p><script>const socket = new WebSocket(location.origin.replace('http', 'ws') + '/socket')
      socket.onopen = () => socket.send('ping')
      socket.onmessage = ({ data }) => (document.querySelector('p').textContent = data)</script>`,
    'public/404.html': '<h1>missing</h1>',
    'public/contact.html': '<form method=post>contact form</form>',
    'public/posts/static.html': 'static post',
    'public/admin/index.html': 'admin secret page',
    'public/admin/list.txt': 'admin secret list',
    'public/shop/page.html': 'page behind middleware',
    'public/rewritten.html': '<h1>plain</h1>',
    'public/fails.html': 'static fallback',
    'public/data.json': '{"a":1}',
    'public/_redirects': '/old /contact 301',
    'functions/contact.js': handler('return new Response("thanks")', 'onRequestPost'),
    'functions/api/item.ts': handler('return new Response("item get")', 'onRequestGet'),
    'functions/api/[[rest]].js': handler(
      'return Response.json({ rest: params.rest ?? null, m: request.method })',
    ),
    'functions/users/[id].js': handler(
      'return Response.json({ params, functionPath: context.functionPath })',
    ),
    'functions/posts/[id].js': handler('return params.id === "dyn" ? new Response("dyn") : next()'),
    'functions/admin/_middleware.js': handler(
      'return request.headers.has("cookie") ? next() : new Response("sign in", { status: 401 })',
    ),
    'functions/shop/_middleware.js': handler(
      'data.user = "ann"; const answer = await next(); answer.headers.set("x-shop", "1"); return answer',
    ),
    'functions/shop/who.js': handler('return Response.json(data)'),
    'functions/shop/away.js': handler('return Response.redirect(new URL("/", request.url))'),
    'functions/other/_middleware.js': handler('context.data = { user: "bob" }; return next()'),
    'functions/other/who.js': handler('return Response.json(data)'),
    'functions/cf.js': handler(`const { country, colo, timezone } = request.cf
      return Response.json({ country: typeof country, colo: typeof colo, tz: typeof timezone })`),
    'functions/cookies.js': handler(`return new Response('', { headers: [
      ['set-cookie', 'a=1; Path=/; Expires=Wed, 01 Jan 2031 00:00:00 GMT'], ['set-cookie', 'b=2; Path=/']] })`),
    'functions/rewritten.js': handler(
      'return new HTMLRewriter().on("h1", { element: e => e.setInnerContent("rewritten") }).transform(await next())',
    ),
    'functions/assets.js': handler('return env.ASSETS.fetch(new URL("/data.json", request.url))'),
    'functions/self.js': handler(`const own = await fetch(new URL('/data.json', request.url))
      return new Response('self ' + own.status + ' ' + (await own.text()))`),
    'functions/upload.js': handler(
      'const file = (await request.formData()).get("f"); return Response.json({ n: file.name, s: file.size })',
    ),
    'functions/kv.js': handler(`await env.STORE.put('x/ä 1', '1', { metadata: { a: 1 } })
      await env.STORE.put('x/2', '{"b":2}')
      const { value: v, metadata: m } = await env.STORE.getWithMetadata('x/ä 1')
      const l = (await env.STORE.list({ prefix: 'x/' })).keys.map(key => key.name)
      return Response.json({ v, m, j: await env.STORE.get('x/2', 'json'), l })`),
    'functions/bulk.js': handler(
      'await env.STORE.put("p", "1"); return Response.json([...(await env.STORE.get(["p", "q"]))])',
    ),
    'functions/large.js': handler(
      'return new Response(await env.STORE.put("l", "x".repeat(3e7)).then(() => "stored", e => "refused: " + e))',
    ),
    'functions/later.js': handler(
      'context.waitUntil(env.STORE.put("later", "done")); return new Response("ok")',
    ),
    'functions/done.js': handler(`while (!(await env.STORE.get('later'))) await scheduler.wait(20)
      return new Response(await env.STORE.get('later'))`),
    'functions/stream.js': handler(
      'return new Response(ReadableStream.from(["one ", "two"]).pipeThrough(new TextEncoderStream()))',
    ),
    'functions/socket.js': handler(`const [client, server] = Object.values(new WebSocketPair())
      server.accept()
      server.addEventListener('message', event => server.send(event.data + ' pong'))
      return new Response(null, { status: 101, webSocket: client })`),
    'functions/cached.js': handler(`const cache = await caches.open('one')
      await cache.put(request.url, new Response('cached', { headers: { 'cache-control': 'max-age=600' } }))
      return cache.match(request.url)`),
    'functions/_route.js': handler('return new Response("underscore route")'),
    'functions/lib.js': 'export const one = 1',
    'functions/fails.js': handler('context.passThroughOnException(); throw new Error("broken")'),
  },
  requests: pagesRequests,
  hidden: ['admin secret page', 'admin secret list', 'underscore route'],
  visit: page => shows(page, 'ping pong'),
}

const netlify: SampleProject = {
  name: 'netlify',
  files: {
    'netlify.toml': `[build]\npublish = "public"
      [functions]\nincluded_files = ["data/**"]
      [[redirects]]\nfrom = "/old/*"\nto = "/new/:splat"
      [[redirects]]\nfrom = "/api/*"\nto = "/.netlify/functions/:splat"\nstatus = 200
      [[headers]]\nfor = "/*"\n[headers.values]\nX-Frame-Options = "DENY"`,
    'public/index.html': pageOf('/api/hello'),
    'netlify/functions/hello.mts':
      'export default async (request: Request) => new Response("Hello from " + "Netlify")',
    'data/tea/prices.json': '{"tea":3}',
    'netlify/functions/prices.mjs': `import { readFileSync } from 'node:fs'
      export default () => new Response(readFileSync('data/tea/prices.json'))`,
    'netlify/functions/user.mjs': `export default (request, context) => Response.json(context.params)
      export const config = { path: '/users/:id' }`,
  },
  requests: [
    { path: '/', expected: /^200.*x-frame-options: DENY/s },
    { path: '/old/a', expected: /^301.*location: \/new\/a/s },
    { path: '/.netlify/functions/hello', expected: /^200.*Hello from Netlify/s },
    { path: '/api/hello', expected: /^200.*Hello from Netlify/s },
    { path: '/api/prices', expected: /^200.*\{"tea":3\}/s },
    { path: '/_worker.js/files/data/tea/prices.json', expected: /^404/ },
    { path: '/users/7', expected: /^200.*\{"id":"7"\}/s },
  ],
  hidden: ['Hello from'],
  visit: page => shows(page, 'Hello from Netlify'),
}

const vercel: SampleProject = {
  name: 'vercel',
  files: {
    'vercel.json': {
      cleanUrls: true,
      redirects: [{ source: '/old/:path*', destination: '/new/:path*' }],
      rewrites: [
        { source: '/hello', destination: '/api/hello' },
        { source: '/((?!api/|.*\\.).*)', destination: '/docs/start.html' },
      ],
      headers: [{ source: '/(.*)', headers: [{ key: 'X-Frame-Options', value: 'DENY' }] }],
    },
    'index.html': pageOf('/api/hello'),
    'docs/index.html': 'the docs',
    'docs/start.html': 'the start',
    'lib/words.js': 'export const words = "Hello from "',
    'api/hello.ts': `import { words } from '../lib/words.js'
      export const GET = (request: Request) => new Response(words + "Vercel")`,
    'api/users/[id].js':
      'export default { fetch: request => new Response(new URL(request.url).searchParams.get("id")) }',
  },
  requests: [
    { path: '/', expected: /^200.*x-frame-options: DENY/s },
    { path: '/old/a', expected: /^308.*location: \/new\/a/s },
    { path: '/hello', expected: /^200.*x-frame-options: DENY.*Hello from Vercel/s },
    { path: '/index.html', expected: /^308.*location: \/\n/s },
    { path: '/docs/index.html', expected: /^308.*location: \/docs\/\n/s },
    { path: '/docs/start.html?a=1', expected: /^308.*location: \/docs\/start\?a=1\n/s },
    { path: '/docs/start', expected: /^200.*the start/s },
    { path: '/any/page', expected: /^200.*the start/s },
    { path: '/api/none', expected: /^404/ },
    { path: '/lib/words.js', expected: /^404/ },
    { path: '/api/hello', method: 'POST', expected: /^405/ },
    { path: '/api/users/7', expected: /^200.*\n7$/s },
  ],
  hidden: ['Hello from'],
  visit: page => shows(page, 'Hello from Vercel'),
}

export const hostProjects = [worker, pages, netlify, vercel]
