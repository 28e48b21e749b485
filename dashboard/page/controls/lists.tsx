// Lists that several pages show: shares of a sum, differences, and the checks of `inxt doctor`.

import type { VNode } from 'preact'
import { useState } from 'preact/hooks'
import type { CheckResult } from '../../../client/checks/check-result.ts'
import { readableLine } from '../record-text.ts'
import { Message } from './states.tsx'

interface Share {
  readonly title: string
  readonly note?: string | undefined
  readonly amount: number
  readonly text: string
  readonly action?: VNode
}

const sharesShown = 8

/** The largest share fills the width. */
export function Shares({ rows, none }: { readonly rows: readonly Share[]; readonly none: string }) {
  const [isWhole, showAll] = useState(false)
  if (rows.length === 0) return <p class="none">{none}</p>
  const most = Math.max(...rows.map(({ amount }) => amount))
  return (
    <>
      <ul class="shares">
        {(isWhole ? rows : rows.slice(0, sharesShown)).map(({ title, note, amount, text, action }) => (
          <li key={`${title} ${note}`}>
            <i style={{ width: `${(100 * amount) / (most || 1)}%` }} />
            <span title={title}>
              <bdi>{title}</bdi> <span class="soft">{note}</span>
            </span>
            <span class="number">{text}</span>
            {action}
          </li>
        ))}
      </ul>
      {rows.length > sharesShown && (
        <button type="button" class="link" onClick={() => showAll(!isWhole)}>
          {isWhole ? 'Show fewer' : `Show all ${rows.length}`}
        </button>
      )}
    </>
  )
}

const changeClasses: Readonly<Record<string, string>> = { '+': 'good', '-': 'bad' }

/** Each line begins with `+`, `-` or `~`. */
export function Difference({ lines }: { readonly lines: readonly string[] }) {
  if (lines.length === 0) return <p class="notice">Nothing changes.</p>
  return (
    <ul class="difference" aria-label="Difference">
      {lines.map((line, i) => (
        <li key={i} class={changeClasses[line[0]!]}>
          {readableLine(line)}
        </li>
      ))}
    </ul>
  )
}

const marks = { ok: ['good', '✓'], warning: ['warning', '!'], failed: ['bad', '✕'] } as const

export function Checks({ checks }: { readonly checks: readonly CheckResult[] }) {
  // A block number gives the user nothing to act on.
  const shown = checks.filter(({ name, state }) => name !== 'chain' || state !== 'ok')
  return (
    <ul class="checks">
      {shown.map(({ name, state, what, hint }) => (
        <li key={`${name} ${what}`}>
          <span class={`badge ${marks[state][0]}`} role="img" aria-label={state}>
            {marks[state][1]}
          </span>
          <b>{name}</b>
          <div class={hint ? 'advised' : ''}>
            <Message text={hint ? `${what}\n${hint}` : what} />
          </div>
        </li>
      ))}
    </ul>
  )
}
