export interface Timer {
  readonly fire: () => void;
  at?: number;
  /** Its index in the heap, while it is set. */
  place?: number;
}

/** The core's only source of time, in milliseconds. */
export class Timers {
  /** The driver sets it before each input. It never falls. */
  now = 0;
  private readonly heap: Timer[] = [];

  get next(): number {
    return this.timeAt(0);
  }

  set(timer: Timer, at: number): void {
    timer.at = at;
    this.sift(timer, timer.place ?? this.heap.length);
  }

  clear(timer: Timer): void {
    if (timer.place === undefined) return;
    const last = this.heap.pop() as Timer;
    if (last !== timer) this.sift(last, timer.place);
    timer.place = undefined;
  }

  fire(): void {
    while (this.next <= this.now) {
      const [timer] = this.heap;
      this.clear(timer);
      timer.fire();
    }
  }

  private timeAt(place: number): number {
    return this.heap[place]?.at ?? Infinity;
  }

  private sift(timer: Timer, place: number): void {
    const at = timer.at as number;
    for (;;) {
      const parent = (place - 1) >> 1;
      const left = 2 * place + 1;
      const child = left + Number(this.timeAt(left + 1) < this.timeAt(left));
      const other = place > 0 && this.timeAt(parent) > at ? parent
        : this.timeAt(child) < at ? child : place;
      if (other === place) return this.put(timer, place);
      this.put(this.heap[other], place);
      place = other;
    }
  }

  private put(timer: Timer, place: number): void {
    this.heap[place] = timer;
    timer.place = place;
  }
}
