// Requests to the API server of a cluster.
//
// The official client reads the kubeconfig, authenticates, and opens the streams of commands. Its generated classes for
// each kind are left out, because they have 25 MB of code (docs/design/containers.md).

import type { IncomingMessage } from 'node:http'
import { Agent, type RequestOptions, request } from 'node:https'
import { text } from 'node:stream/consumers'
import { KubeConfig } from '@kubernetes/client-node/dist/config.js'
import { type ChannelSocket, WebSocketHandler } from '@kubernetes/client-node/dist/web-socket-handler.js'
import { Fault } from '../../../../base/fault.ts'
import { http } from '../../../../base/io/node-http.ts'
import { SettingFault } from '../../../../base/io/setting-file.ts'
import { type ClusterObject, type Kind, kinds } from '../kubernetes/application-objects.ts'

/** Everybody can read the message. The cluster's own words may quote private values, so they are in `reply`. */
export class ClusterFault extends Fault {
  /** HTTP status; 0 if the cluster did not respond. */
  readonly status: number
  readonly reply: string

  constructor(message: string, reply: string, status = 0) {
    super('app/failed', message)
    this.status = status
    this.reply = reply.slice(0, 2000)
  }
}

const timeoutMs = 20_000

export function pathOf(kind: Kind, namespace: string | undefined, name = ''): string {
  const [version, plural] = kinds[kind]
  const within = namespace === undefined ? '' : `/namespaces/${namespace}`
  return `/${version === 'v1' ? 'api' : 'apis'}/${version}${within}/${plural}${name && `/${name}`}`
}

export class ClusterApi {
  readonly #config = new KubeConfig()
  /** The client's own agent makes a new TLS connection for each request. */
  readonly #agent = new Agent({ keepAlive: true })
  #isClosed = false

  /** Without a file, it uses the service account of the pod that it runs in. Fault config/invalid. */
  constructor(kubeconfig: string) {
    if (kubeconfig === '' && process.env['KUBERNETES_SERVICE_HOST'] === undefined)
      throw new Fault('config/invalid', 'hosting.kubeconfig is empty, and the edge does not run in a pod')
    try {
      if (kubeconfig === '') this.#config.loadFromCluster()
      else this.#config.loadFromFile(kubeconfig)
    } catch (error) {
      // The message of a parser would quote lines with keys.
      const { code = 'it is not a kubeconfig', mark } = error as { code?: string; mark?: { line: number } }
      const place = mark === undefined ? kubeconfig : `${kubeconfig}:${mark.line + 1}`
      throw new SettingFault('config/invalid', `hosting.kubeconfig: ${place} cannot be read: ${code}`)
    }
    if (!this.#config.getCurrentCluster()?.server.startsWith('https://'))
      throw new SettingFault(
        'config/invalid',
        `hosting.kubeconfig: the current context of ${kubeconfig} names no HTTPS server`,
      )
  }

  close(): void {
    this.#isClosed = true
    this.#agent.destroy()
  }

  async call<T>(method: string, path: string, body?: object): Promise<T> {
    const response = await this.open(method, path, AbortSignal.timeout(timeoutMs), body)
    try {
      return JSON.parse(await text(response))
    } catch (error) {
      throw silence(error)
    }
  }

  /** Creates an object, or makes it equal to this one. */
  apply(object: ClusterObject): Promise<unknown> {
    const { kind, metadata } = object
    return this.call(
      'PATCH',
      `${pathOf(kind, metadata.namespace, metadata.name)}?fieldManager=inxt&force=true`,
      object,
    )
  }

  async list<T>(kind: Kind, namespace: string | undefined, query: Record<string, string> = {}): Promise<T[]> {
    const path = `${pathOf(kind, namespace)}?${new URLSearchParams(query)}`
    return (await this.call<{ items: T[] }>('GET', path)).items
  }

  async userName(): Promise<string> {
    const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }
    const path = `/apis/${review.apiVersion}/selfsubjectreviews`
    return (await this.call<{ status: { userInfo: { username: string } } }>('POST', path, review)).status
      .userInfo.username
  }

  /** Succeeds also if there is no such object. The object stays until what it owns is gone. */
  async remove(path: string): Promise<void> {
    await this.call('DELETE', path, { propagationPolicy: 'Foreground' }).catch(error => {
      if (!(error instanceof ClusterFault && error.status === 404)) throw error
    })
  }

  /** Returns a successful response before its body has arrived. */
  async open(method: string, path: string, signal: AbortSignal, body?: object): Promise<IncomingMessage> {
    if (this.#isClosed) throw new Fault('app/failed', 'the edge is shutting down')
    const { server, proxyUrl } = this.#config.getCurrentCluster()!
    const content = body === undefined ? '' : JSON.stringify(body)
    const headers = {
      'content-type': method === 'PATCH' ? 'application/apply-patch+yaml' : 'application/json',
      'content-length': Buffer.byteLength(content),
    }
    const options: RequestOptions = { method, signal, headers }
    let status = 0
    let details = ''
    try {
      await this.#config.applyToHTTPSOptions(options)
      if (!proxyUrl) options.agent = this.#agent
      const response = await new Promise<IncomingMessage>((resolve, reject) =>
        request(server.replace(/\/$/, '') + path, options, resolve)
          .on('error', reject)
          .end(content),
      )
      if (response.statusCode! < 300) return response
      status = response.statusCode!
      details = await text(response)
    } catch (error) {
      throw silence(error)
    }
    const object = path.split('?')[0]!.replace(/^.*\/v1\/(namespaces\/[^/]+\/)?/, '')
    const message = /"message": ?"((?:\\.|[^"\\])*)"/.exec(details)?.[1]?.replaceAll('\\"', '"') ?? details
    const what = `the cluster refuses ${method} ${object}: ${status} ${http.STATUS_CODES[status]}`
    throw new ClusterFault(what, message, status)
  }

  /** Opens a WebSocket whose messages begin with the number of a channel. */
  connect(path: string, onBytes: (channel: number, bytes: Buffer) => void): Promise<ChannelSocket> {
    return new Promise((resolve, reject) => {
      let isLate = false
      const timer = setTimeout(() => {
        isLate = true
        reject(silence(new Error('the connection was not accepted in time')))
      }, timeoutMs)
      const take = (channel: number, bytes: Buffer): true => {
        onBytes(channel, bytes)
        return true
      }
      new WebSocketHandler(this.#config)
        .connect(path, null, take)
        .then(socket => (isLate ? socket.terminate() : resolve(socket)))
        .catch(({ message }) =>
          reject(new ClusterFault(`the cluster cannot run the command: ${message}`, '')),
        )
        .finally(() => clearTimeout(timer))
    })
  }
}

function silence(error: unknown): ClusterFault {
  return new ClusterFault('the cluster does not answer', (error as Error).message)
}
