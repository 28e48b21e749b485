// The parts that every page is made of: its heading, cards, tables and lists of facts.

import type { ComponentChildren, VNode } from 'preact'
import { hostText } from '../format-text.ts'
import { useTitle } from '../route.tsx'
import { Empty } from './states.tsx'

interface HeadingProps {
  readonly title: string
  /** Link to the parent page. */
  readonly above?: readonly [title: string, href: string]
  readonly note?: ComponentChildren
  /** Prefix for the title in the browser tab. */
  readonly part?: string
  readonly children?: ComponentChildren
}

export function Heading({ title, above, note, part, children }: HeadingProps) {
  useTitle(part === undefined ? title : `${part} · ${title}`)
  return (
    <div class="heading">
      <div>
        {above && (
          <a class="above" href={above[1]}>
            ← {above[0]}
          </a>
        )}
        <h1>{title}</h1>
        {note && <p>{note}</p>}
      </div>
      {children && <div class="tools">{children}</div>}
    </div>
  )
}

export interface CardProps {
  readonly title: string
  readonly note?: ComponentChildren
  readonly tools?: ComponentChildren
  readonly class?: string
  readonly children?: ComponentChildren
}

export function Card({ title, note, tools, children, class: kind }: CardProps) {
  return (
    <section class={kind}>
      <div class="heading">
        <div>
          <h2>{title}</h2>
          {note && <p>{note}</p>}
        </div>
        {tools && <div class="tools">{tools}</div>}
      </div>
      {children}
    </section>
  )
}

interface TableProps {
  /** Column headers, each with an optional class after a colon. The button column is headed `Actions`. */
  readonly heads: readonly string[]
  readonly class?: string
  /** Placeholder for a table without rows. A string becomes the title of an `Empty`. */
  readonly empty?: string | VNode
  readonly children: readonly ComponentChildren[]
}

export function Table({ heads, children, empty, class: kind }: TableProps) {
  if (empty && children.length === 0) return typeof empty === 'string' ? <Empty title={empty} /> : empty
  return (
    <table class={kind}>
      <thead>
        <tr>
          {heads.map(head => {
            const [title, kind] = head.split(':')
            return (
              <th key={head} class={kind}>
                {title === 'Actions' ? <span class="hidden">{title}</span> : title}
              </th>
            )
          })}
        </tr>
      </thead>
      <tbody>{children}</tbody>
    </table>
  )
}

type Fact = readonly [what: string, value: ComponentChildren]

export function Facts({ rows }: { readonly rows: readonly (Fact | false)[] }) {
  return (
    <dl class="facts">
      {rows.map(
        row =>
          row && (
            <div key={row[0]}>
              <dt>{row[0]}</dt>
              <dd>{row[1]}</dd>
            </div>
          ),
      )}
    </dl>
  )
}

/** A link to a site, which opens beside the dashboard. */
export function SiteLink({ url, children }: { readonly url: string; readonly children?: ComponentChildren }) {
  return (
    <a class="outside" href={url} target="_blank" rel="noreferrer">
      {children ?? hostText(url)}
    </a>
  )
}

interface ChoiceProps<Value> {
  readonly label: string
  readonly choices: readonly (readonly [Value, string])[]
  readonly value: Value
  readonly choose: (value: Value) => void
}

export function Choice<Value>({ label, choices, value, choose }: ChoiceProps<Value>) {
  return (
    <fieldset class="choice" aria-label={label}>
      {choices.map(([one, title]) => (
        <button key={title} type="button" aria-pressed={one === value} onClick={() => choose(one)}>
          {title}
        </button>
      ))}
    </fieldset>
  )
}

interface PagerProps<Start> {
  /** Start of each page from the second to the current one. */
  readonly starts: readonly Start[]
  readonly next: Start | null | undefined
  readonly turn: (starts: readonly Start[]) => void
}

export function Pager<Start>({ starts, next = null, turn }: PagerProps<Start>) {
  if (starts.length === 0 && next === null) return null
  return (
    <p class="buttons pager">
      <span class="soft" role="status">
        Page {starts.length + 1}
      </span>
      <button type="button" disabled={starts.length === 0} onClick={() => turn(starts.slice(0, -1))}>
        Previous
      </button>
      <button type="button" disabled={next === null} onClick={() => turn([...starts, next!])}>
        Next
      </button>
    </p>
  )
}
