// Asks whether an application answers at the socket of its instance.

import { connect } from 'node:net'
import { http } from '../../../../base/io/node-http.ts'
import { headBytesMax } from '../../../../base/limits/head-sizes.ts'
import type { Probe } from '../ingress-health.ts'

const checkMs = 3000
/** The process behind the socket closes a connection within this time if the port refuses it. */
const refusalMs = 500
/** An application that answers so slowly is busy, whatever it waits for. */
export const slowMs = 1000

/** With an empty path it sends nothing, so the application renders no page. */
export function probeIngress(socketPath: string, path: string): Promise<Probe> {
  return new Promise(resolve => {
    if (path === '') {
      const socket = connect(socketPath).setTimeout(refusalMs).resume()
      socket.once('timeout', () => {
        resolve('well')
        socket.destroy()
      })
      return void socket.on('error', () => {}).once('close', () => resolve('closed'))
    }
    const options = { socketPath, path, agent: false, timeout: checkMs, headers: { host: 'localhost' } }
    const request = http.request({ ...options, maxHeaderSize: headBytesMax }, response => {
      response.destroy()
      resolve(response.statusCode! < 400 ? 'well' : 'sick')
    })
    request.once('timeout', () => {
      resolve('sick')
      request.destroy()
    })
    request.on('error', () => resolve('closed'))
    request.end()
  })
}
