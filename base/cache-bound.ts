// Bounds an LRUCache that is rarely full. Its option `max` would allocate 16 to 32 bytes for every entry up front.

export const entriesUpTo = (count: number) => ({ maxSize: count, sizeCalculation: () => 1 })
