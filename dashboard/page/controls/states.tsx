// What a part of the page shows in place of its content: that it waits, has nothing, or has failed.

import type { RenderableProps } from 'preact'
import { sentenceText } from '../format-text.ts'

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

interface ProblemProps {
  readonly text: string | null | undefined
  readonly terminalHint?: string | undefined
  /** Repeats the request that failed. */
  readonly retry?: () => void
}

export function Problem({ text, terminalHint, retry }: ProblemProps) {
  if (!text) return null
  return (
    <div class="notice problem wide" role="alert">
      <Message text={sentenceText(text)} />
      {terminalHint && (
        <InTerminal>
          <Message text={terminalHint} />
        </InTerminal>
      )}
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
          <Message text={text} />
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
