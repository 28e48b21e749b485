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

export function Problem({ text }: { readonly text: string }) {
  if (text === '') return null
  return (
    <p class="notice problem" role="alert">
      <Message text={sentenceText(text)} />
    </p>
  )
}

export function Retry({ problem, reload }: { readonly problem: string; readonly reload: () => void }) {
  return (
    <div class="stack">
      <Problem text={problem} />
      <button type="button" onClick={reload}>
        Try again
      </button>
    </div>
  )
}

export function Warnings({ texts }: { readonly texts: readonly string[] }) {
  return (
    <>
      {texts.map(text => (
        <p key={text} class="notice">
          <Message text={text} />
        </p>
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
