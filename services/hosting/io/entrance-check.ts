// Asks whether an application answers at the socket of its instance.

import { http } from '../../../base/io/node-http.ts'

const checkMs = 3000
/** An application that answers so slowly is busy, whatever it waits for. */
export const slowMs = 1000

/** Without a path, any response is enough. */
export function answers(socketPath: string, health: string): Promise<boolean> {
  return new Promise(resolve => {
    const options = {
      socketPath,
      path: health || '/',
      agent: false,
      timeout: checkMs,
      headers: { host: 'localhost' },
    }
    const request = http.request(options, response => {
      response.destroy()
      resolve(health === '' || response.statusCode! < 400)
    })
    request.once('timeout', () => request.destroy())
    request.once('error', () => resolve(false))
    request.end()
  })
}
