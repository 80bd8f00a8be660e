import Foundation
import ProjectFiles
import Testing

/// The tests of the dashboard's page show stored scenes. If the monitor now judges one differently, this test fails and
/// stores it again.
@Test(arguments: Scene.Name.allCases) func aStoredSceneIsWhatTheMonitorReports(name: Scene.Name) throws {
  let path = "Integration/tests/monitoring/scenes/\(name).json"
  let encoder = JSONEncoder()
  encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
  var scene = Scene(name)
  let reported = try encoder.encode(scene.play())
  guard reported != (try? Data(contentsOf: projectFile(path))) else { return }
  try reported.write(to: projectFile(path))
  Issue.record("\(path) was outdated, and is corrected now. Run test_dashboard_page.py, and commit it.")
}
