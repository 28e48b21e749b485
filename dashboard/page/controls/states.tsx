// What a part of the page shows in place of its content: that it waits, has nothing, or has failed.

import type { RenderableProps } from 'preact'
import { sentenceText } from '../format-text.ts'
import { splitAdvice } from '../terminal-advice.ts'

export function Loading({ text = 'Loading…' }: { readonly text?: string }) {
  return (
    <p class="loading" role="status">
      {text}
    </p>
  )
}

/** Messages put commands in backticks. */
export function Message({ text }: { readonly text: string }) {
  return <>{text.split(/`([^`\n]+)`/).map((part, i) => (i % 2 === 1 ? <code key={i}>{part}</code> : part))}</>
}

/** Closed at first, because many users of the page have no terminal. */
export function InTerminal({ children }: RenderableProps<object>) {
  return (
    <details>
      <summary>If you use a terminal</summary>
      <div>{children}</div>
    </details>
  )
}

/** An error or a warning, whose advice for a terminal is folded. */
export function Advised({ message }: { readonly message: string }) {
  const { text, advice } = splitAdvice(message)
  return (
    <>
      <Message text={text} />
      {advice && (
        <InTerminal>
          <Message text={advice} />
        </InTerminal>
      )}
    </>
  )
}

export type ProblemText = Error | string

interface ProblemProps {
  readonly text: ProblemText | null | undefined
  /** What the failure affects, as a clause before the text. */
  readonly effect?: string
  /** Repeats the request that failed. */
  readonly retry?: () => void
}

export function Problem({ text, effect, retry }: ProblemProps) {
  if (!text) return null
  const message = typeof text === 'string' ? text : text.message
  return (
    <div class="notice problem wide" role="alert">
      <Advised message={sentenceText(effect ? `${effect}: ${message}` : message)} />
      {retry && (
        <div class="buttons">
          <button type="button" onClick={retry}>
            Try again
          </button>
        </div>
      )}
    </div>
  )
}

export function Warnings({ texts }: { readonly texts: readonly string[] }) {
  return (
    <>
      {texts.map(text => (
        <div key={text} class="notice">
          <Advised message={text} />
        </div>
      ))}
    </>
  )
}

export function Empty({ title, children }: RenderableProps<{ readonly title: string }>) {
  return (
    <div class="empty">
      <b>{title}</b>
      {children}
    </div>
  )
}

export type Tone = 'good' | 'warning' | 'bad' | 'info' | 'plain'

export function Badge({ tone = 'plain', children }: RenderableProps<{ readonly tone?: Tone }>) {
  return <span class={`badge ${tone}`}>{children}</span>
}
