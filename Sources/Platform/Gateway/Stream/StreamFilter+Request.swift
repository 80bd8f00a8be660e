import Feeds
import HTTPServer
import Social
import Visibility

extension StreamFilter {
  init(_ request: HTTPRequest, _ caller: Caller) throws(Refusal) {
    self.init()
    let parameters = Parameters(request: request)
    let home = try parameters.user("home")
    user = try parameters.user("user")
    let viewer = home == nil ? try parameters.viewer() : home
    if let name = request.query("type") {
      guard let type = EventType(rawValue: name) else { throw .invalid("type", "is not in the event catalogue") }
      self.type = type
    }
    if let viewer, !caller.mayAct(as: viewer) { throw .forbidden(home == nil ? "as" : "home", to: caller) }
    subscriber.viewer = Viewer(viewer)
    subscriber.isHome = home != nil
    subscriber.isServer = caller == .anyone
  }
}
