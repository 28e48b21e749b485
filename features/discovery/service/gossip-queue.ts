// Gossip: each edge sends items that are new to it a few times, to other edges at random.
//
// Items that arrive within a short time share one message, so the number of messages is limited however many services
// change. The values are from `npm run sim -- services`.

export const spreading = {
  /** Fan-out: edges that each message is sent to. */
  receivers: 4,
  /** Gossip rounds in which each edge repeats an item. */
  repeats: 2,
  /** Interval between messages. The first item after a pause is sent at once. */
  intervalMs: 200,
}

export class GossipQueue<Item> {
  #waiting: { readonly item: Item; readonly left: number }[] = []

  get isEmpty(): boolean {
    return this.#waiting.length === 0
  }

  add(item: Item): void {
    this.#waiting.push({ item, left: spreading.repeats })
  }

  /** Returns the content of the next message. */
  take(): Item[] {
    const items = this.#waiting.map(({ item }) => item)
    this.#waiting = this.#waiting.flatMap(({ item, left }) => (left > 1 ? [{ item, left: left - 1 }] : []))
    return items
  }
}
