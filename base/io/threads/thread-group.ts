// The main thread's links to threads that do the same work, and that may end and be replaced.

import type { Link, Topic, TopicHandler } from './link.ts'

export class ThreadGroup {
  readonly #links = new Set<Link>()
  readonly #setUps: ((link: Link) => void)[] = []
  readonly #broadcasts = new Set<Promise<unknown>>()

  get links(): ReadonlySet<Link> {
    return this.#links
  }

  add(link: Link): void {
    this.#links.add(link)
    link.onClose(() => this.#links.delete(link))
    for (const setUp of [...this.#setUps]) setUp(link)
  }

  /** Calls `setUp` for every thread, present and future. */
  each(setUp: (link: Link) => void): void {
    this.#setUps.push(setUp)
    for (const link of this.#links) setUp(link)
  }

  handle<Question, Answer>(
    name: Topic<Question, Answer>,
    handler: NoInfer<TopicHandler<Question, Answer>>,
  ): void {
    this.each(link => link.handle(name, handler))
  }

  /** Returns the answers of all threads. One that ends meanwhile has none, and its successor starts afresh. */
  async broadcast<Question, Answer>(
    name: Topic<Question, Answer>,
    question: NoInfer<Question>,
  ): Promise<Answer[]> {
    const answers: Answer[] = []
    const ask = async (link: Link): Promise<void> => {
      try {
        answers.push(await link.call(name, question))
      } catch (error) {
        if (!link.isClosed) throw error
      }
    }
    const all = Promise.all([...this.#links].map(ask))
    this.#broadcasts.add(all)
    await all.finally(() => this.#broadcasts.delete(all))
    return answers
  }

  /** Resolves when every thread has handled what has been broadcast so far. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#broadcasts)
  }
}
