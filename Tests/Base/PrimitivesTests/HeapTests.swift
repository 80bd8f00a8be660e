import Primitives
import Testing

@Suite struct HeapTests {
  @Test func elementsComeBackInOrder() {
    var random = RandomSource(seed: 5)
    var heap = Heap<Int>()
    var model: [Int] = []
    for _ in 0..<5000 {
      if random.chance(0.6) {
        let element = Int.random(in: 0..<500, using: &random)
        heap.insert(element)
        model.append(element)
        model.sort()
      } else {
        let expected = model.isEmpty ? nil : model.removeFirst()
        #expect(heap.popFirst() == expected)
      }
      #expect(heap.first == model.first && heap.count == model.count)
    }
    heap.removeAll { $0 % 2 == 0 }
    model.removeAll { $0 % 2 == 0 }
    while let next = heap.popFirst() { #expect(next == model.removeFirst()) }
    #expect(model.isEmpty)
  }

  @Test(arguments: 0..<20) func aSequenceBecomesAHeap(count: Int) {
    var random = RandomSource(seed: 5)
    let elements = (0..<count).map { _ in Int.random(in: 0..<10, using: &random) }
    var heap = Heap(elements)
    #expect(heap.isEmpty == elements.isEmpty)
    let popped = (0..<count).compactMap { _ in heap.popFirst() }
    #expect(popped == elements.sorted())
  }

  @Test func onlyWhatFitsIsTaken() {
    var heap = Heap<Int>()
    for element in [3, 1, 2] { heap.insert(element) }
    #expect(heap.popFirst { $0 < 3 } == 1 && heap.popFirst { $0 < 3 } == 2 && heap.popFirst { $0 < 3 } == nil)
    #expect(heap.first == 3)
    heap.removeAll()
    #expect(heap.popFirst() == nil)
  }
}
