// The service worker of the page: keeps its files, so that an installed page opens while the dashboard is not running.
//
// The server is on this machine, so its present files always come first. Answers about the network are never kept.

interface WorkerScope {
  skipWaiting(): Promise<void>
  addEventListener(type: 'install', listener: (event: InstallEvent) => void): void
  addEventListener(type: 'fetch', listener: (event: FetchEvent) => void): void
}
interface InstallEvent {
  waitUntil(work: Promise<unknown>): void
}
interface FetchEvent {
  readonly request: Request
  respondWith(response: Promise<Response>): void
}

const scope = self as unknown as WorkerScope
const cacheName = 'inxt-page'
const files = ['/', '/main.js', '/main.css', '/icon.svg', '/app.webmanifest']

scope.addEventListener('install', event => {
  const keep = async (): Promise<void> => {
    await (await caches.open(cacheName)).addAll(files)
    await scope.skipWaiting()
  }
  event.waitUntil(keep())
})

scope.addEventListener('fetch', event => {
  const { pathname } = new URL(event.request.url)
  if (event.request.method === 'GET' && files.includes(pathname)) event.respondWith(fileAt(pathname))
})

async function fileAt(path: string): Promise<Response> {
  const cache = await caches.open(cacheName)
  try {
    const response = await fetch(path)
    if (response.ok) await cache.put(path, response.clone())
    return response
  } catch (error) {
    const kept = await cache.match(path)
    if (kept === undefined) throw error
    return kept
  }
}
