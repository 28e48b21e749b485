// Service bindings: requests of functions to their own version, or to another site of the same owner.
//
// A call goes through the pipeline of this edge, under the host of the called site. A random token in a header field
// lets the runner give the called function the address that the caller used.

import { Fault } from '../../../base/fault.ts'
import { type Field, fieldValue } from '../../../edge/semantics/message.ts'
import { depthField, type ServiceTarget } from '../../../edge/sites/link-options.ts'
import type { Binding } from './binding-messages.ts'
import type { FunctionSite } from './function-site.ts'
import { type Pipeline, sendToPipeline } from './site-assets.ts'

export const callField = 'inxt-call'
const depthMax = 16

export interface CallOptions {
  readonly pipeline: Pipeline
  readonly suffix: string
  readonly newToken: () => string
  /** Limit on a process's pending calls. Unlike the depth, its code cannot tamper with this count. */
  readonly callsMax: number
  readonly onLimit: (caller: string) => void
  /** Returns why the first site may not call the second one. */
  readonly refusal: (caller: string, called: string) => string | undefined
}

export interface Call {
  readonly label: string
  readonly isOwn: boolean
  /** Lower-case headers that replace those of the same name. */
  readonly fields: readonly Field[]
}

export class SiteCalls {
  readonly #options: CallOptions
  readonly #running = new Map<string, Call>()

  constructor(options: CallOptions) {
    this.#options = options
  }

  /** Returns the call that a request to the functions of a site belongs to. */
  find(label: string, fields: readonly Field[]): Call | undefined {
    const call = this.#running.size === 0 ? undefined : this.#running.get(fieldValue(fields, callField) ?? '')
    return call?.label === label ? call : undefined
  }

  /** Call it once for each process. Faults of its bindings: access/denied, function/limited. */
  bindingsOf(caller: Pick<FunctionSite, 'label' | 'root' | 'isPreview'>): (target: ServiceTarget) => Binding {
    const { pipeline, suffix, callsMax } = this.#options
    const filesOf = { ...caller, filesRoot: caller.root }
    let active = 0
    return ({ site: label = caller.label }) =>
      async request => {
        const isOwn = label === caller.label
        if (!isOwn) this.#requireRight(caller, label)
        const depth = 1 + Math.max(0, Number.parseInt(fieldValue(request.fields, depthField) ?? '', 10) || 0)
        if (depth > depthMax) throw limited(`a request may pass through at most ${depthMax} service bindings`)
        if (active >= callsMax) {
          // Waiting would deadlock calls that wait for each other.
          this.#options.onLimit(caller.label)
          throw limited(`the functions already have ${callsMax} concurrent calls`)
        }
        const { host, protocol, pathname, search } = new URL(request.url)
        const visitor = fieldValue(request.fields, 'cf-connecting-ip')
        const fields: Field[] = [
          ['host', host],
          ['x-forwarded-host', host],
          ['x-forwarded-proto', protocol.slice(0, -1)],
          [depthField, `${depth}`],
        ]
        if (visitor !== undefined) fields.push(['cf-connecting-ip', visitor])
        const token = this.#options.newToken()
        this.#running.set(token, { label, isOwn, fields })
        active++
        try {
          const others = request.fields.filter(([name]) => name.toLowerCase() !== callField)
          const sent = { ...request, fields: [...others, [callField, token] as const] }
          const more = { target: pathname + search, secure: true, client: '127.0.0.1' }
          return await sendToPipeline(
            pipeline,
            sent,
            `${label}.${suffix}`,
            isOwn ? { ...more, filesOf } : more,
          )
        } finally {
          active--
          this.#running.delete(token)
        }
      }
  }

  #requireRight({ label, isPreview }: Pick<FunctionSite, 'label' | 'isPreview'>, called: string): void {
    const refusal = isPreview ? 'a preview cannot call a live site' : this.#options.refusal(label, called)
    if (refusal === undefined) return
    throw new Fault('access/denied', `the site ${called} was not called: ${refusal}`, {
      meaning: 'A service binding joins the live versions of two sites that have the same owner.',
      hint: `Publish the other Worker as ${called}, or change the name of the service.`,
    })
  }
}

export function withCallFields(fields: readonly Field[], added: Call['fields']): Field[] {
  const isReplaced = (name: string): boolean => added.some(([own]) => own === name.toLowerCase())
  return [...fields.filter(([name]) => !isReplaced(name)), ...added]
}

const limited = (what: string): Fault =>
  new Fault('function/limited', what, { hint: 'Check whether the functions call each other in a loop.' })
