// Makes the calls in the body of a request to KV and the Cache API, and returns what a program can see of each.

const comparedFields = ['cf-cache-status', 'content-range', 'etag', 'last-modified', 'set-cookie', 'x-name']

function bodyOf(text, form) {
  const bytes = new TextEncoder().encode(text)
  if (form !== 'stream') return form === 'bytes' ? bytes : text
  return new ReadableStream({
    start(controller) {
      if (bytes.length > 0) controller.enqueue(bytes)
      controller.close()
    },
  })
}

async function shown(value) {
  if (value instanceof Map) return Object.fromEntries(value)
  return value instanceof ReadableStream || value instanceof ArrayBuffer ? new Response(value).text() : value
}

const ofNamespace = {
  put: (kv, { key, text, form, options }) => kv.put(key, bodyOf(text, form), options),
  get: async (kv, { key, type }) => shown(await kv.get(key, type)),
  async getWithMetadata(kv, { key, type }) {
    const found = await kv.getWithMetadata(key, type)
    return Array.isArray(key) ? shown(found) : { ...found, value: await shown(found.value) }
  },
  delete: (kv, { key }) => kv.delete(key),
  async list(kv, { options }) {
    const pages = []
    for (let page; !page?.list_complete; pages.push({ ...page, cursor: typeof page.cursor }))
      page = await kv.list({ ...options, cursor: page?.cursor })
    return pages
  },
}

const ofCache = {
  put: (cache, request, { text, form, options }) =>
    cache.put(request, new Response(bodyOf(text, form), options)),
  delete: (cache, request) => cache.delete(request),
  async match(cache, request) {
    const found = await cache.match(request)
    return found && [found.status, await found.text(), ...comparedFields.map(name => found.headers.get(name))]
  },
}

async function run(call, env) {
  if (call.namespace) return ofNamespace[call.method](env[call.namespace], call)
  const cache = call.cache ? await caches.open(call.cache) : caches.default
  return ofCache[call.method](cache, new Request(call.url, { headers: call.headers }), call)
}

// biome-ignore lint/style/noDefaultExport: the runtime requires it
export default {
  async fetch(request, env) {
    const results = []
    for (const call of await request.json())
      results.push(
        await run(call, env).catch(({ name, message }) => [name, /failed: \d+/.exec(message)?.[0]]),
      )
    return Response.json(results)
  },
}
