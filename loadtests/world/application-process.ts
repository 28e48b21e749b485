// The application behind nginx. `?kb=` sets the size of a response, and `?ms=` the time that it takes.
// Responses below /export/ never end.

import { randomBytes } from 'node:crypto'
import { createServer } from 'node:http'
import { finished, pipeline } from 'node:stream/promises'
import { delay } from '../../base/io/clock.ts'

const incompressible = randomBytes(100_000)

function* endless(): Generator<Buffer> {
  for (;;) yield incompressible
}

createServer({ keepAliveTimeout: 0 }, async (request, response) => {
  const { pathname, searchParams } = new URL(request.url!, 'http://application')
  await finished(request.resume()).catch(() => {})
  if (searchParams.has('ms')) await delay(Number(searchParams.get('ms')))
  response.setHeader('content-type', 'image/webp')
  response.setHeader('cache-control', pathname.startsWith('/pictures/') ? 'max-age=3600' : 'no-store')
  if (pathname.startsWith('/export/')) {
    // Otherwise the origin's nginx would fill the disk.
    response.setHeader('x-accel-buffering', 'no')
    return await pipeline(endless, response).catch(() => {})
  }
  response.end(incompressible.subarray(0, 1000 * Number(searchParams.get('kb') ?? 2)))
}).listen(8000, '127.0.0.1', () => console.log('listening'))
