// The form of a sample project: its files as its author wrote them for another host, and what visitors must get.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { type IncomingMessage, request } from 'node:http'
import { dirname, join } from 'node:path'
import type { Page } from 'playwright-core'
import type { Network } from '../../client/network/network-profile.ts'

export type Files = Readonly<Record<string, string | Uint8Array | object>>

export interface SampleRequest {
  readonly path: string
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string
  /** Matched against `answerText`. */
  readonly expected: RegExp
}

export interface SampleProject {
  readonly name: string
  /** Objects are written as JSON. */
  readonly files: Files
  readonly requests: readonly SampleRequest[]
  /** No public block may contain these texts. */
  readonly hidden?: readonly string[]
  /** The page shows the start page when this is called. */
  readonly visit: (page: Page) => Promise<unknown>
}

export async function writeFiles(folder: string, files: Files): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    const isRaw = typeof content === 'string' || content instanceof Uint8Array
    await writeFile(join(folder, path), isRaw ? content : JSON.stringify(content, null, 2))
  }
}

/** Returns the status, a line for each header field, and the body. */
export async function answerText(
  at: { readonly address: string; readonly port: number; readonly host: string },
  { path, method, headers, body }: Omit<SampleRequest, 'expected'>,
): Promise<string> {
  const sent = request({
    host: at.address,
    port: at.port,
    path,
    method,
    headers: { ...headers, host: at.host },
    agent: false,
  })
  const [response] = (await once(sent.end(body), 'response')) as [IncomingMessage]
  const fields = Object.entries(response.headersDistinct).flatMap(([name, values]) =>
    values!.map(value => `${name}: ${value}\n`),
  )
  return `${response.statusCode}\n${fields.join('')}\n${Buffer.concat(await response.toArray())}`
}

/** Sends the requests to a devnet as a browser would, and searches the public blocks of the site. */
export async function checkPublished(project: SampleProject, network: Network, root: string): Promise<void> {
  const port = network.localhostPort!
  const at = { address: '127.0.0.1', port, host: `${project.name}.localhost:${port}` }
  const wrong: string[] = []
  for (const one of project.requests) {
    const text = await answerText(at, one)
    if (!one.expected.test(text))
      wrong.push(`${one.path} does not match ${one.expected}:\n${text.slice(0, 3000)}`)
  }
  const { address, httpPort } = network.edges[0]!
  const blocks = await answerText(
    { address, port: httpPort, host: address },
    { path: `/ipfs/${root}?format=car` },
  )
  assert.match(blocks, /^200/)
  for (const text of project.hidden ?? [])
    if (blocks.includes(text)) wrong.push(`everybody can read "${text}"`)
  assert.ok(wrong.length === 0, `${project.name}: ${wrong.join('\n')}`)
}

export const shows = (page: Page, text: string): Promise<void> => page.getByText(text).first().waitFor()
