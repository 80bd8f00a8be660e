import Primitives
import Testing

@testable import Partitions

/// The client's side of fetch sessions, tested against a server that follows KIP-227.
@Suite struct FetchSessionAsking {
  /// The server's sessions in a dictionary.
  private struct Server {
    var sessions: [Int32: (epoch: Int32, partitions: [Int: Int])] = [:]
    var nextID: Int32 = 1
    var hasRoom = true

    enum Reply {
      case view(id: Int32, [Int: Int])
      case sessionError
    }

    mutating func serve(_ request: FetchSessionClient<Int, Int>.Request) -> Reply {
      let named = Dictionary(uniqueKeysWithValues: request.named.map { ($0.key, $0.question) })
      if request.head.epoch <= FetchEpoch.initial {
        sessions[request.head.id] = nil
        guard hasRoom else { return .view(id: 0, named) }
        nextID += 1
        sessions[nextID] = (1, named)
        return .view(id: nextID, named)
      }
      guard var session = sessions[request.head.id], session.epoch == request.head.epoch else { return .sessionError }
      session.partitions.merge(named) { $1 }
      for key in request.forgotten { session.partitions[key] = nil }
      session.epoch += 1
      sessions[request.head.id] = session
      return .view(id: request.head.id, session.partitions)
    }
  }

  /// Goal: each answered request has asked for exactly the wanted partitions and offsets, whatever is lost or evicted.
  /// Method: random changes, with up to two requests in flight. Connections break, sessions are evicted, and the
  /// server's cache is full at times.
  @Test(arguments: 0..<300) func theServerSeesWhatIsWanted(seed: Int) {
    var random = RandomSource(seed: UInt64(seed))
    var server = Server()
    var client = FetchSessionClient<Int, Int>()
    var wanted: [Int: Int] = [:]
    var changed: Set<Int> = []
    var underWay: [(request: FetchSessionClient<Int, Int>.Request, reply: Server.Reply)] = []
    var compared = 0
    for _ in 0..<200 {
      for _ in 0..<Int.random(in: 0...3, using: &random) {
        let key = Int.random(in: 0..<12, using: &random)
        wanted[key] = random.chance(0.2) ? nil : Int.random(in: 0..<5, using: &random)
        changed.insert(key)
      }
      if random.chance(0.05) { server.sessions = [:] }
      if random.chance(0.05) { server.hasRoom.toggle() }
      if underWay.count < 2, !client.isWaitingForID || underWay.isEmpty {
        let request =
          client.isOpen
          ? client.next(changed.sorted()) { wanted[$0] }
          : client.full(wanted.sorted { $0.key < $1.key }.map { (key: $0.key, question: $0.value) })
        changed = []
        let reply = server.serve(request)
        if case .view(_, let partitions) = reply {
          #expect(partitions == wanted)
          compared += 1
          for (key, question) in wanted { #expect(client.question(key, asOf: request.number) == question) }
        }
        underWay.append((request, reply))
      }
      if random.chance(0.1) {
        underWay = []
        client.lose()
      } else if let (request, reply) = underWay.first, random.chance(0.6) {
        underWay.removeFirst()
        switch reply {
        case .sessionError:
          let answer = client.answered(request, sessionID: 0, isSessionError: true)
          if underWay.isEmpty { #expect(answer == .startAnew || !client.isOpen) }
        case .view(let id, _): _ = client.answered(request, sessionID: id, isSessionError: false)
        }
      }
    }
    #expect(compared > 50)
  }

  @Test func onlyWhatChangedIsNamed() {
    var client = FetchSessionClient<Int, Int>()
    let full = client.full([(1, 10), (2, 20), (3, 30)])
    #expect(full.isFull && full.head.id == 0 && client.isWaitingForID)
    #expect(client.answered(full, sessionID: 77, isSessionError: false) == .fine)
    let wanted = [1: 10, 2: 21]
    let first = client.next([1, 2, 3, 4]) { wanted[$0] }
    #expect(first.head.id == 77 && first.head.epoch == 1 && !first.isFull)
    #expect(first.named.map(\.key) == [2] && first.forgotten == [3])
    let second = client.next([]) { wanted[$0] }
    #expect(second.head.epoch == 2 && second.named.isEmpty)
    // A response to an earlier request must not be taken for one to a later question.
    #expect(client.question(2, asOf: full.number) == nil && client.question(1, asOf: full.number) == 10)
    // The next full request closes a lost session.
    client.lose()
    let again = client.full([(1, 10)])
    #expect(again.head.id == 77 && again.isFull)
  }
}
